fs_libfs_a_SOURCES += \
	%D%/contender.c %D%/contender.h \
	%D%/contender_impl.h \
	%D%/contenders.c \
	%D%/lock.c %D%/lock.h \
	%D%/lock_check.c \
	%D%/lock_holders.c \
	%D%/lock_impl.h \
	%D%/lock_lease.c \
	%D%/lock_query.c \
	%D%/scope.c %D%/scope.h
