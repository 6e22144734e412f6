# Tests of replica/store and replica/sqlite.
unit_tests += \
	%D%/test-gather \
	%D%/test-pace \
	%D%/test-reload \
	%D%/test-store \
	%D%/test-store-append \
	%D%/test-store-chores \
	%D%/test-store-closed \
	%D%/test-store-commit \
	%D%/test-store-damage \
	%D%/test-store-generations \
	%D%/test-store-log-place \
	%D%/test-store-others \
	%D%/test-store-plain \
	%D%/test-store-repair \
	%D%/test-store-repair-guards \
	%D%/test-store-scrub \
	%D%/test-store-scrub-pass \
	%D%/test-store-standing \
	%D%/test-store-tree \
	%D%/test-store-tree-worker \
	%D%/test-store-triage

%D%/%: LDADD = t/unit/store/libfixtures.a t/sim/store/librig.a t/unit/lib/libshared.a \
	replica/data/libdata.a replica/store/libstore.a replica/sqlite/libsqlite.a \
	replica/zab/libzab.a $(tree_libs) $(SQLITE_LIBS) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_store_libfixtures_a_SOURCES = \
	%D%/store-fixture.c %D%/store-fixture.h

# These tests intercept system calls of the store.
t_unit_store_test_store_append_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pwrite
t_unit_store_test_store_standing_LDFLAGS = $(crash_disk_ldflags)
t_unit_store_test_store_repair_guards_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=stat

# These also intercept calls between its modules.
wrap_option = ,--wrap=
t_unit_store_test_store_scrub_LDFLAGS = $(AM_LDFLAGS) $(addprefix -Wl$(wrap_option), \
	clock_gettime log_say pthread_cond_timedwait pthread_create pthread_join \
	store_scrub_check_names store_scrub_pass)
t_unit_store_test_store_scrub_pass_LDFLAGS = $(AM_LDFLAGS) $(addprefix -Wl$(wrap_option), \
	stat statvfs store_db_open_in_passing store_live_begin_guard store_scrub_pause \
	store_scrub_rest)
t_unit_store_test_store_triage_SOURCES = %D%/test-store-triage.c %D%/triage-faults.c %D%/triage-faults.h
t_unit_store_test_store_triage_LDFLAGS = $(AM_LDFLAGS) $(addprefix -Wl$(wrap_option), \
	read data_dir_lock_new data_dir_make data_dir_write_file store_db_empty_wal \
	store_db_open store_db_rename store_dir_list_remains store_dir_remove \
	store_dir_remove_generation store_dir_remove_logs store_dir_remove_void \
	store_position_apply store_recover_check store_resync store_salvage_log \
	store_segment_make store_segment_open store_segment_write store_state_make \
	store_state_open store_state_read store_state_write store_tree_check_structure \
	store_tree_load store_tree_make store_tree_open_read_only store_wal_check)
