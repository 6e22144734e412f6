# Tests of replica/server.
unit_tests += \
	%D%/test-authors \
	%D%/test-budget \
	%D%/test-ensemble \
	%D%/test-ensemble-requests \
	%D%/test-ensemble-return \
	%D%/test-grants \
	%D%/test-last-listing \
	%D%/test-load \
	%D%/test-local-sessions \
	%D%/test-opcodes \
	%D%/test-prep \
	%D%/test-quota \
	%D%/test-recall-log \
	%D%/test-relay \
	%D%/test-replay \
	%D%/test-server \
	%D%/test-server-hold \
	%D%/test-server-refusals \
	%D%/test-server-removal \
	%D%/test-server-sasl \
	%D%/test-server-sessions \
	%D%/test-server-vectors \
	%D%/test-shed \
	%D%/test-throttles \
	%D%/test-unreported

%D%/%: LDADD = t/unit/server/libfixtures.a t/unit/lib/libshared.a replica/server/libserver.a \
	replica/metrics/libmetrics.a replica/zab/libzab.a $(tree_libs) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_server_libfixtures_a_SOURCES = \
	%D%/fake-driver.c %D%/fake-driver.h \
	%D%/fake-ensemble.c %D%/fake-ensemble.h \
	%D%/server-fixture.c %D%/server-fixture.h

# These tests run whole replicas in the simulators' world.
cluster_tests += \
	%D%/test-replica \
	%D%/test-replica-chaos \
	%D%/test-replica-epoch \
	%D%/test-replica-hiccups \
	%D%/test-replica-hold \
	%D%/test-replica-lease \
	%D%/test-replica-read-only \
	%D%/test-replica-runs \
	%D%/test-replica-stalls

t_unit_server_test_replica_hiccups_SOURCES = %D%/test-replica-hiccups.c %D%/hold-fixture.c %D%/hold-fixture.h
t_unit_server_test_replica_hold_SOURCES = %D%/test-replica-hold.c %D%/hold-fixture.c %D%/hold-fixture.h
t_unit_server_test_replica_stalls_SOURCES = %D%/test-replica-stalls.c %D%/hold-fixture.c %D%/hold-fixture.h
t_unit_server_test_replica_lease_SOURCES = %D%/test-replica-lease.c %D%/hold-fixture.c %D%/hold-fixture.h
