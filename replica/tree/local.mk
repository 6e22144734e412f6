noinst_LIBRARIES += replica/tree/libtree.a
replica_tree_libtree_a_SOURCES = \
	%D%/acl_cache.c %D%/acl_cache.h \
	%D%/apache_format.h \
	%D%/apache_log.c %D%/apache_log.h \
	%D%/apache_snapshot.c %D%/apache_snapshot.h \
	%D%/apache_writer.c %D%/apache_writer.h \
	%D%/apply.c %D%/apply.h \
	%D%/auth.c %D%/auth.h \
	%D%/changes.c %D%/changes.h \
	%D%/footprint.h \
	%D%/granted.c %D%/granted.h \
	%D%/growth.c %D%/growth.h \
	%D%/overlay.c %D%/overlay.h \
	%D%/prefetch.c %D%/prefetch.h \
	%D%/prep.c %D%/prep.h \
	%D%/prep_impl.h \
	%D%/prep_grants.c \
	%D%/prep_keeper.c \
	%D%/prep_znode.c \
	%D%/quota.c %D%/quota.h \
	%D%/replay.c %D%/replay.h \
	%D%/request.c %D%/request.h \
	%D%/session.c %D%/session.h \
	%D%/size_scan.c %D%/size_scan.h \
	%D%/snapshot.h \
	%D%/snapshot_acls.h \
	%D%/snapshot_reader.c \
	%D%/snapshot_writer.c \
	%D%/subtree_walk.c %D%/subtree_walk.h \
	%D%/tree.c %D%/tree.h \
	%D%/tree_bound.h \
	%D%/tree_impl.h \
	%D%/tree_copy.c %D%/tree_copy.h \
	%D%/tree_difference.c \
	%D%/tree_digest.c %D%/tree_digest.h \
	%D%/tree_observer.c %D%/tree_observer.h \
	%D%/tree_quota.c \
	%D%/tree_removable.c \
	%D%/tree_session.c \
	%D%/tree_store.c \
	%D%/txn.c %D%/txn.h \
	%D%/txn_text.c %D%/txn_text.h \
	%D%/watch.c %D%/watch.h \
	%D%/znode.c %D%/znode.h \
	%D%/x500.c %D%/x500.h \
	%D%/znode_index.c %D%/znode_index.h
