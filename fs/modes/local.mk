fs_libfs_a_SOURCES += \
	%D%/attr_store.c %D%/attr_store.h \
	%D%/birth.c %D%/birth.h \
	%D%/privacy.c %D%/privacy.h \
	%D%/privacy_walk.c
