fs_libfs_a_SOURCES += \
	%D%/ahead.c %D%/ahead.h \
	%D%/fresh.c %D%/fresh.h \
	%D%/fs.h \
	%D%/identity.c %D%/identity.h \
	%D%/inval.c %D%/inval.h \
	%D%/node_age.c \
	%D%/node_znode.c \
	%D%/own_grants.c %D%/own_grants.h \
	%D%/place.c %D%/place.h \
	%D%/znode_live.c %D%/znode_live.h
