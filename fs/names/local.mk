fs_libfs_a_SOURCES += \
	%D%/attr.c %D%/attr.h \
	%D%/dir.c %D%/dir.h \
	%D%/edit.c %D%/edit.h \
	%D%/gone.c %D%/gone.h \
	%D%/link.c %D%/link.h \
	%D%/link_copy.c %D%/link_copy.h \
	%D%/mv_copy.c %D%/mv_copy.h \
	%D%/namespace.c %D%/namespace.h \
	%D%/rename.c \
	%D%/rename_impl.h \
	%D%/rename_multi.c \
	%D%/rename_tree.c \
	%D%/skip.c %D%/skip.h \
	%D%/statfs.c %D%/statfs.h \
	%D%/stream.c %D%/stream.h \
	%D%/subtree.c %D%/subtree.h \
	%D%/xattr.c %D%/xattr.h
