if HAVE_FUSE
bin_PROGRAMS += zkrun
endif
zkrun_SOURCES = \
	%D%/changes.c %D%/changes.h \
	%D%/descendants.c %D%/descendants.h \
	%D%/fingerprint.c %D%/fingerprint.h \
	%D%/front.c %D%/front.h \
	%D%/main.c \
	%D%/message.c %D%/message.h \
	%D%/proc.c %D%/proc.h \
	%D%/reaper.c %D%/reaper.h \
	%D%/run.h \
	%D%/slots.c %D%/slots.h \
	%D%/target.c %D%/target.h \
	%D%/task.c %D%/task.h \
	%D%/task_lock.c %D%/task_register.c %D%/task_watch.c
zkrun_LDADD = src/base/libbase.a -lpthread
