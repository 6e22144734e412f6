# All of the mount but its main, so that unit tests can link it.
noinst_LIBRARIES += fs/libfs.a
fs_libfs_a_CPPFLAGS = $(AM_CPPFLAGS) -DZKFSD_PATH='"$(bindir)/zkfsd"'
fs_libfs_a_SOURCES = \
	%D%/access.c %D%/access.h \
	%D%/announced.c %D%/announced.h \
	%D%/attr.c %D%/attr.h \
	%D%/commit.c %D%/commit.h \
	%D%/content.c %D%/content.h \
	%D%/contender.c %D%/contender.h \
	%D%/dir.c %D%/dir.h \
	%D%/draft.c %D%/draft.h \
	%D%/file.c %D%/file.h %D%/fs.h \
	%D%/former.c %D%/former.h \
	%D%/handle.c %D%/handle.h \
	%D%/holder.c %D%/holder.h \
	%D%/change.c %D%/change.h %D%/change_impl.h \
	%D%/change_one_shot.c \
	%D%/change_raise.c \
	%D%/command.c %D%/command.h \
	%D%/compare.c %D%/compare.h \
	%D%/inject.c %D%/inject.h \
	%D%/inject_answer.c \
	%D%/inject_move.c \
	%D%/inval.c %D%/inval.h \
	%D%/lock.c %D%/lock.h %D%/lock_impl.h %D%/lock_query.c \
	%D%/lock_range.c %D%/lock_range.h \
	%D%/messages.c %D%/messages.h \
	%D%/mount.c %D%/mount.h \
	%D%/mountpoint.c %D%/mountpoint.h \
	%D%/moves.c %D%/moves.h \
	%D%/name.c %D%/name.h \
	%D%/namespace.c %D%/namespace.h \
	%D%/node.c %D%/node.h \
	%D%/notifier.c %D%/notifier.h \
	%D%/ops.c %D%/ops.h \
	%D%/open.c \
	%D%/opener.c %D%/opener.h \
	%D%/options.c %D%/options.h \
	%D%/overflow.c %D%/overflow.h \
	%D%/pages.c \
	%D%/place.c %D%/place.h \
	%D%/protect.c %D%/protect.h \
	%D%/reach.c %D%/reach.h \
	%D%/rename.c \
	%D%/rename_tree.c \
	%D%/replica.c %D%/replica.h \
	%D%/reply.c %D%/reply.h \
	%D%/report.c %D%/report.h \
	%D%/request.c %D%/request.h \
	%D%/retry.c %D%/retry.h \
	%D%/secure.c %D%/secure.h \
	%D%/settle.c %D%/settle.h \
	%D%/signals.c %D%/signals.h \
	%D%/srvr.c %D%/srvr.h \
	%D%/statfs.c %D%/statfs.h \
	%D%/stored_name.c %D%/stored_name.h \
	%D%/subtree.c %D%/subtree.h \
	%D%/sync.c %D%/sync.h \
	%D%/value.c \
	%D%/view.c %D%/view.h \
	%D%/virtual.c %D%/virtual.h \
	%D%/witness.c %D%/witness.h \
	%D%/xattr.c %D%/xattr.h \
	%D%/znode.c %D%/znode_shown.c %D%/znode.h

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
