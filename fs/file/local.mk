fs_libfs_a_SOURCES += \
	%D%/access.c %D%/access.h \
	%D%/admit.c %D%/admit.h \
	%D%/allowance.c %D%/allowance.h \
	%D%/closer.c %D%/closer.h \
	%D%/commit.c %D%/commit.h \
	%D%/commit_impl.h \
	%D%/commit_send.c \
	%D%/commit_state.c %D%/commit_state.h \
	%D%/content.c %D%/content.h \
	%D%/create.c \
	%D%/doubt.c %D%/doubt.h \
	%D%/draft.c %D%/draft.h \
	%D%/due.c %D%/due.h \
	%D%/facts.c %D%/facts.h \
	%D%/fence.c %D%/fence.h \
	%D%/file.c %D%/file.h \
	%D%/handle.c %D%/handle.h \
	%D%/holder.c %D%/holder.h \
	%D%/open.c \
	%D%/open_impl.h \
	%D%/opener.c %D%/opener.h \
	%D%/outage.c %D%/outage.h \
	%D%/owner.c %D%/owner.h \
	%D%/pages.c \
	%D%/policy.c %D%/policy.h \
	%D%/refresh.c %D%/refresh.h \
	%D%/rescue.c %D%/rescue.h \
	%D%/settle.c %D%/settle.h \
	%D%/sync.c %D%/sync.h \
	%D%/temporary.c %D%/temporary.h \
	%D%/tether.c %D%/tether.h \
	%D%/ttl.c %D%/ttl.h \
	%D%/view.c %D%/view.h \
	%D%/writer.c %D%/writer.h
