noinst_LIBRARIES += replica/data/libdata.a
replica_data_libdata_a_SOURCES = \
	%D%/backup_at.c %D%/backup_at.h \
	%D%/export.c %D%/export.h \
	%D%/import.c %D%/import.h \
	%D%/oversized.c %D%/oversized.h \
	%D%/recovery.c %D%/recovery.h \
	%D%/rehearsal.c %D%/rehearsal.h \
	%D%/reload.c %D%/reload.h \
	%D%/restore.c %D%/restore.h \
	%D%/restore_source.c %D%/restore_source.h \
	%D%/snapshot_file.c %D%/snapshot_file.h \
	%D%/takeover.c %D%/takeover.h \
	%D%/takeover_mark.c %D%/takeover_mark.h \
	%D%/translation.c %D%/translation.h \
	%D%/verify.c %D%/verify.h \
	%D%/wrong_tree.c %D%/wrong_tree.h
