fs_libfs_a_SOURCES += \
	%D%/attrs.c %D%/attrs.h \
	%D%/grant.c %D%/grant.h \
	%D%/join.c %D%/join.h \
	%D%/options.h \
	%D%/path_map.h \
	%D%/reply.c %D%/reply.h \
	%D%/times.h \
	%D%/value.c %D%/value.h
