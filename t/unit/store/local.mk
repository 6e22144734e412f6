# Tests of replica/store and replica/sqlite.
unit_tests += \
	%D%/test-gather \
	%D%/test-pace \
	%D%/test-reload \
	%D%/test-store \
	%D%/test-store-append \
	%D%/test-store-chores \
	%D%/test-store-commit \
	%D%/test-store-damage \
	%D%/test-store-generations \
	%D%/test-store-log-place \
	%D%/test-store-others \
	%D%/test-store-plain \
	%D%/test-store-repair \
	%D%/test-store-standing \
	%D%/test-store-tree \
	%D%/test-store-tree-worker

%D%/%: LDADD = t/unit/store/libfixtures.a t/sim/store/librig.a t/unit/lib/libshared.a \
	replica/data/libdata.a replica/store/libstore.a replica/sqlite/libsqlite.a \
	replica/zab/libzab.a $(tree_libs) $(SQLITE_LIBS) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_store_libfixtures_a_SOURCES = \
	%D%/store-fixture.c %D%/store-fixture.h

# These tests intercept system calls of the store.
t_unit_store_test_store_append_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pwrite
t_unit_store_test_store_standing_LDFLAGS = $(crash_disk_ldflags)
