fs_libfs_a_SOURCES += \
	%D%/forgotten.c %D%/forgotten.h \
	%D%/node.c %D%/node.h \
	%D%/node_bare.c \
	%D%/node_impl.h \
	%D%/node_slot.c \
	%D%/predecessor.c %D%/predecessor.h \
	%D%/retry.c %D%/retry.h \
	%D%/zkfs_dir.c %D%/zkfs_dir.h
