fs_libfs_a_SOURCES += \
	%D%/chroot.c %D%/chroot.h \
	%D%/drain.c %D%/drain.h \
	%D%/ending.c %D%/ending.h \
	%D%/failover.c %D%/failover.h \
	%D%/gate.c %D%/gate.h \
	%D%/herd.c %D%/herd.h \
	%D%/home.c %D%/home.h \
	%D%/refusal.c %D%/refusal.h \
	%D%/secure.c %D%/secure.h \
	%D%/stale.c %D%/stale.h
