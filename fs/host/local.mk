fs_libfs_a_SOURCES += \
	%D%/author.c %D%/author.h \
	%D%/call.c %D%/call.h \
	%D%/caller_mounts.c %D%/caller_mounts.h \
	%D%/command_line.c %D%/command_line.h \
	%D%/configured.c %D%/configured.h \
	%D%/helper.c %D%/helper.h \
	%D%/invalidator.c %D%/invalidator.h \
	%D%/mountpoint.c %D%/mountpoint.h \
	%D%/new_calls.c %D%/new_calls.h \
	%D%/options.c %D%/options.h \
	%D%/process.c %D%/process.h \
	%D%/program.c %D%/program.h \
	%D%/report.c %D%/report.h \
	%D%/service.c %D%/service.h \
	%D%/signals.c %D%/signals.h
