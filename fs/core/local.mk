fs_libfs_a_SOURCES += \
	%D%/ahead.c %D%/ahead.h \
	%D%/announced.c %D%/announced.h \
	%D%/attr_store.c %D%/attr_store.h \
	%D%/attrs.c %D%/attrs.h \
	%D%/birth.c %D%/birth.h \
	%D%/budget.c %D%/budget.h \
	%D%/call.c %D%/call.h \
	%D%/caller_mounts.c %D%/caller_mounts.h \
	%D%/checks.c %D%/checks.h \
	%D%/confine.c %D%/confine.h \
	%D%/credentials.c %D%/credentials.h \
	%D%/fresh.c %D%/fresh.h \
	%D%/fs.h \
	%D%/grant.c %D%/grant.h \
	%D%/helper.c %D%/helper.h \
	%D%/identity.c %D%/identity.h \
	%D%/own_grants.c %D%/own_grants.h \
	%D%/incidents.h \
	%D%/inval.c %D%/inval.h \
	%D%/invalidator.c %D%/invalidator.h \
	%D%/journal.c %D%/journal.h \
	%D%/listing.c %D%/listing.h \
	%D%/name.c %D%/name.h \
	%D%/node.c %D%/node.h \
	%D%/node_age.c \
	%D%/node_bare.c \
	%D%/node_impl.h \
	%D%/node_znode.c \
	%D%/operands.c %D%/operands.h \
	%D%/options.c %D%/options.h \
	%D%/pause.c %D%/pause.h \
	%D%/place.c %D%/place.h \
	%D%/predecessor.c %D%/predecessor.h \
	%D%/privacy.c %D%/privacy.h \
	%D%/privacy_walk.c %D%/privacy_walk.h \
	%D%/process.c %D%/process.h \
	%D%/protect.c %D%/protect.h \
	%D%/reply.c %D%/reply.h \
	%D%/request.c %D%/request.h \
	%D%/retry.c %D%/retry.h \
	%D%/root.c %D%/root.h \
	%D%/signals.c %D%/signals.h \
	%D%/stored_name.c %D%/stored_name.h \
	%D%/trace.c %D%/trace.h \
	%D%/value.c \
	%D%/zkfs_dir.c %D%/zkfs_dir.h \
	%D%/znode.c %D%/znode.h \
	%D%/znode_acl.c \
	%D%/znode_ask.c \
	%D%/znode_era.c \
	%D%/znode_fresh.c \
	%D%/znode_impl.h \
	%D%/znode_kind.c \
	%D%/znode_limit.c \
	%D%/znode_live.c %D%/znode_live.h \
	%D%/znode_proof.c \
	%D%/znode_shown.c \
	%D%/znode_stale.c %D%/znode_stale.h
