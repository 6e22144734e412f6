fs_libfs_a_SOURCES += \
	%D%/confine.c %D%/confine.h \
	%D%/credentials.c %D%/credentials.h \
	%D%/pause.c %D%/pause.h \
	%D%/request.c %D%/request.h \
	%D%/shown.c %D%/shown.h \
	%D%/timer.h \
	%D%/trace.c %D%/trace.h
