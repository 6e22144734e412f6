# All of the mount but its main, so that unit tests can link it.
if HAVE_FUSE
noinst_LIBRARIES += fs/libfs.a
bin_PROGRAMS += zkfs
endif
fs_libfs_a_CPPFLAGS = $(AM_CPPFLAGS) -DZKFSD_PATH='"$(bindir)/zkfsd"'
fs_libfs_a_SOURCES = \
	%D%/check.c %D%/check.h \
	%D%/child.c %D%/child.h \
	%D%/chroot.c %D%/chroot.h \
	%D%/command_line.c %D%/command_line.h \
	%D%/configured.c %D%/configured.h \
	%D%/describe.c %D%/describe.h \
	%D%/ending.c %D%/ending.h \
	%D%/failover.c %D%/failover.h \
	%D%/gate.c %D%/gate.h \
	%D%/herd.c %D%/herd.h \
	%D%/home.c %D%/home.h \
	%D%/kernel.c %D%/kernel.h \
	%D%/memory.c %D%/memory.h \
	%D%/messages.c %D%/messages.h \
	%D%/mount.c %D%/mount.h %D%/mount_impl.h %D%/mount_setup.c \
	%D%/mount_flags.c %D%/mount_flags.h \
	%D%/mountpoint.c %D%/mountpoint.h \
	%D%/ops.c %D%/ops.h \
	%D%/past_ops.c %D%/past_ops.h \
	%D%/program.c %D%/program.h \
	%D%/refusal.c %D%/refusal.h \
	%D%/replica.c %D%/replica.h \
	%D%/report.c %D%/report.h \
	%D%/secure.c %D%/secure.h \
	%D%/service.c %D%/service.h \
	%D%/stale.c %D%/stale.h
include fs/core/local.mk
include fs/file/local.mk
include fs/lock/local.mk
include fs/events/local.mk
include fs/names/local.mk
include fs/past/local.mk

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
