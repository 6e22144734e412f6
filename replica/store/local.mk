noinst_LIBRARIES += replica/store/libstore.a
replica_store_libstore_a_SOURCES = \
	%D%/data_dir.c %D%/data_dir.h \
	%D%/gather.c %D%/gather.h \
	%D%/pace.c %D%/pace.h \
	%D%/path_set.c %D%/path_set.h \
	%D%/privacy.c %D%/privacy.h \
	%D%/store.c %D%/store.h \
	%D%/store_backup.c %D%/store_backup.h \
	%D%/store_birth.c %D%/store_birth.h \
	%D%/store_chore.c %D%/store_chore.h \
	%D%/store_commit.c \
	%D%/store_convert.c %D%/store_convert.h \
	%D%/store_dir.c %D%/store_dir.h \
	%D%/store_generation.c \
	%D%/store_lag.c %D%/store_lag.h \
	%D%/store_log_place.c %D%/store_log_place.h \
	%D%/store_position.c %D%/store_position.h \
	%D%/store_quarantine.c %D%/store_quarantine.h \
	%D%/store_queue.c \
	%D%/store_read_log.c \
	%D%/store_reader.c %D%/store_reader.h \
	%D%/store_recover.c %D%/store_recover.h \
	%D%/store_repair.c %D%/store_repair.h %D%/store_repair_dir.c \
	%D%/store_replace.c %D%/store_replace.h \
	%D%/store_salvage_log.c %D%/store_salvage_log.h \
	%D%/store_salvage_tree.c %D%/store_salvage_tree.h \
	%D%/store_scrub.c %D%/store_scrub.h %D%/store_scrub_impl.h \
	%D%/store_scrub_guard.c \
	%D%/store_scrub_names.c \
	%D%/store_scrub_pass.c \
	%D%/store_segment.c %D%/store_segment.h \
	%D%/store_snapshot.c \
	%D%/store_spare.c %D%/store_spare.h \
	%D%/store_stage.c \
	%D%/store_state.c %D%/store_state.h \
	%D%/store_tail.c %D%/store_tail.h \
	%D%/store_tree.c %D%/store_tree.h \
	%D%/store_tree_acls.c %D%/store_tree_acls.h \
	%D%/store_tree_load.c \
	%D%/store_tree_schema.h \
	%D%/store_tree_write.c \
	%D%/store_triage.c %D%/store_triage.h \
	%D%/store_truncate.c %D%/store_truncate.h \
	%D%/store_work.c %D%/store_work.h \
	%D%/store_writeout.c %D%/store_writeout.h
