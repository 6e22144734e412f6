# All of the mount but its main, so that unit tests can link it.
if HAVE_FUSE
noinst_LIBRARIES += fs/libfs.a
bin_PROGRAMS += zkfs
endif
fs_libfs_a_CPPFLAGS = $(AM_CPPFLAGS) -DZKFSD_PATH='"$(bindir)/zkfsd"'
fs_libfs_a_SOURCES = \
	%D%/check.c %D%/check.h \
	%D%/describe.c %D%/describe.h \
	%D%/kernel.c %D%/kernel.h \
	%D%/memory.c %D%/memory.h \
	%D%/mount.c %D%/mount.h %D%/mount_impl.h %D%/mount_setup.c \
	%D%/mount_flags.c %D%/mount_flags.h \
	%D%/ops.c %D%/ops.h \
	%D%/past_ops.c \
	%D%/virtual.c %D%/virtual.h
include fs/base/local.mk
include fs/host/local.mk
include fs/cache/local.mk
include fs/inode/local.mk
include fs/core/local.mk
include fs/modes/local.mk
include fs/handle/local.mk
include fs/request/local.mk
include fs/events/local.mk
include fs/file/local.mk
include fs/lock/local.mk
include fs/past/local.mk
include fs/names/local.mk
include fs/session/local.mk
include fs/server/local.mk

zkfs_SOURCES = %D%/main.c
zkfs_LDFLAGS = $(common_ldflags) $(LTO_LDFLAGS)
zkfs_LDADD = fs/libfs.a $(client_libs) $(FUSE_LIBS) $(CRYPTO_LIBS)

# mount(8) and fstab find it by this name. The directory is outside the prefix, so an ordinary user
# installs everything else.
if MOUNT_HELPER
mount_helper = $(DESTDIR)$(mounthelperdir)/mount.zkfs
install-exec-hook:
	@if $(MKDIR_P) '$(DESTDIR)$(mounthelperdir)' 2>/dev/null && test -w '$(DESTDIR)$(mounthelperdir)'; \
	then \
		$(LN_S) -f '$(bindir)/zkfs' '$(mount_helper)'; \
	else \
		echo "warning: $(mounthelperdir) is not writable. zkfs works, but mount -t zkfs and fstab need:"; \
		echo "    sudo ln -s '$(bindir)/zkfs' '$(mount_helper)'"; \
	fi >&2
uninstall-hook:
	test "$$(readlink '$(mount_helper)')" != '$(bindir)/zkfs' || rm -f '$(mount_helper)' || \
		test ! -w '$(DESTDIR)$(mounthelperdir)'
endif
