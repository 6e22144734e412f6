fs_libfs_a_SOURCES += \
	%D%/access.c %D%/access.h \
	%D%/admit.c %D%/admit.h \
	%D%/allowance.c %D%/allowance.h \
	%D%/closer.c %D%/closer.h \
	%D%/commit.c %D%/commit.h \
	%D%/commit_impl.h \
	%D%/commit_send.c \
	%D%/create.c \
	%D%/doubt.c \
	%D%/due.c %D%/due.h \
	%D%/facts.c %D%/facts.h \
	%D%/fence.c %D%/fence.h \
	%D%/file.c %D%/file.h \
	%D%/handle.c %D%/handle.h \
	%D%/open.c \
	%D%/open_impl.h \
	%D%/outage.c %D%/outage.h \
	%D%/pages.c \
	%D%/policy.c %D%/policy.h \
	%D%/refresh.c %D%/refresh.h \
	%D%/rescue.c %D%/rescue.h \
	%D%/settle.c \
	%D%/sync.c %D%/sync.h \
	%D%/temporary.c %D%/temporary.h \
	%D%/tether.c %D%/tether.h \
	%D%/ttl.c %D%/ttl.h
