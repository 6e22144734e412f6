fs_libfs_a_SOURCES += \
	%D%/attrs.c %D%/attrs.h \
	%D%/budget.c %D%/budget.h \
	%D%/grant.c %D%/grant.h \
	%D%/incidents.h \
	%D%/name.c %D%/name.h \
	%D%/protect.c %D%/protect.h \
	%D%/reply.c %D%/reply.h \
	%D%/stored_name.c %D%/stored_name.h \
	%D%/value.c
