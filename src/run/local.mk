if HAVE_FUSE
bin_PROGRAMS += zkrun
endif

# The pure parts, which the unit tests link too.
noinst_LIBRARIES += src/run/librun.a
src_run_librun_a_SOURCES = \
	%D%/job.c %D%/job.h \
	%D%/lease.c %D%/lease.h \
	%D%/pace.c %D%/pace.h \
	%D%/run.h \
	%D%/signals.h

zkrun_SOURCES = \
	%D%/changes.c %D%/changes.h \
	%D%/command.c %D%/command.h \
	%D%/descendants.c %D%/descendants.h \
	%D%/directory.c %D%/directory.h \
	%D%/fingerprint.c %D%/fingerprint.h \
	%D%/front.c %D%/front.h \
	%D%/hidden.c %D%/hidden.h \
	%D%/main.c \
	%D%/message.c %D%/message.h \
	%D%/once.c %D%/once.h \
	%D%/origin.c %D%/origin.h \
	%D%/reaper.c %D%/reaper.h \
	%D%/roster.c %D%/roster.h \
	%D%/slots.c %D%/slots.h \
	%D%/target.c %D%/target.h \
	%D%/task.c %D%/task.h \
	%D%/task_lock.c %D%/task_register.c %D%/task_watch.c \
	%D%/witness.c %D%/witness.h
zkrun_LDADD = src/run/librun.a src/base/libbase.a -lpthread
