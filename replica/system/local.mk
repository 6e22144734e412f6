noinst_LIBRARIES += replica/system/libsystem.a
replica_system_libsystem_a_SOURCES = \
	%D%/audit.c %D%/audit.h \
	%D%/background.c %D%/background.h \
	%D%/environment.c %D%/environment.h \
	%D%/landlock.c %D%/landlock.h \
	%D%/memory.c %D%/memory.h \
	%D%/memory_watch.c %D%/memory_watch.h \
	%D%/notify.c %D%/notify.h \
	%D%/process.c %D%/process.h \
	%D%/room.c %D%/room.h
