fs_libfs_a_SOURCES += \
	%D%/ahead.c %D%/ahead.h \
	%D%/budget.c %D%/budget.h \
	%D%/checks.c %D%/checks.h \
	%D%/fetch.c %D%/fetch.h \
	%D%/fresh.c %D%/fresh.h \
	%D%/fs.c %D%/fs.h \
	%D%/identity.c %D%/identity.h \
	%D%/incidents.h \
	%D%/inval.c %D%/inval.h \
	%D%/node_age.c \
	%D%/own_grants.c %D%/own_grants.h \
	%D%/place.c %D%/place.h
