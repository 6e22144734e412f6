fs_libfs_a_SOURCES += \
	%D%/child.c %D%/child.h \
	%D%/messages.c %D%/messages.h \
	%D%/replica.c %D%/replica.h
