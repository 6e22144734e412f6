fs_libfs_a_SOURCES += \
	%D%/announced.c %D%/announced.h \
	%D%/journal.c %D%/journal.h \
	%D%/listing.c %D%/listing.h \
	%D%/root.c %D%/root.h \
	%D%/znode.c %D%/znode.h \
	%D%/znode_acl.c \
	%D%/znode_ask.c \
	%D%/znode_era.c \
	%D%/znode_fresh.c \
	%D%/znode_impl.h \
	%D%/znode_kind.c \
	%D%/znode_limit.c \
	%D%/znode_proof.c \
	%D%/znode_shown.c \
	%D%/znode_stale.c %D%/znode_stale.h
