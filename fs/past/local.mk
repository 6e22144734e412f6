fs_libfs_a_SOURCES += \
	%D%/ask.c %D%/ask.h \
	%D%/at.c %D%/at.h \
	%D%/at_lookup.c \
	%D%/latest.c %D%/latest.h \
	%D%/latest_ask.c %D%/latest_ask.h \
	%D%/old.c %D%/old.h \
	%D%/old_answer.c \
	%D%/past.c %D%/past.h \
	%D%/since.c %D%/since.h \
	%D%/visit.c
