# All of the mount but its main, so that unit tests can link it.
noinst_LIBRARIES += fs/libfs.a
fs_libfs_a_CPPFLAGS = $(AM_CPPFLAGS) -DZKFSD_PATH='"$(bindir)/zkfsd"'
fs_libfs_a_SOURCES = \
	%D%/child.c %D%/child.h \
	%D%/kernel.c %D%/kernel.h \
	%D%/messages.c %D%/messages.h \
	%D%/mount.c %D%/mount.h \
	%D%/mount_flags.c %D%/mount_flags.h \
	%D%/mountpoint.c %D%/mountpoint.h \
	%D%/ops.c %D%/ops.h \
	%D%/replica.c %D%/replica.h \
	%D%/report.c %D%/report.h \
	%D%/secure.c %D%/secure.h \
	%D%/stale.c %D%/stale.h
include fs/core/local.mk
include fs/file/local.mk
include fs/lock/local.mk
include fs/events/local.mk
include fs/names/local.mk

bin_PROGRAMS += zkfs
zkfs_SOURCES = %D%/main.c
zkfs_LDADD = fs/libfs.a $(client_libs) $(FUSE_LIBS) $(CRYPTO_LIBS)

# mount(8) and fstab find it by this name.
if MOUNT_HELPER
install-exec-hook:
	$(MKDIR_P) '$(DESTDIR)$(mounthelperdir)'
	$(LN_S) -f '$(bindir)/zkfs' '$(DESTDIR)$(mounthelperdir)/mount.zkfs'
uninstall-hook:
	rm -f '$(DESTDIR)$(mounthelperdir)/mount.zkfs'
endif
