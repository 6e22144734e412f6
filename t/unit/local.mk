# Unit tests. Each is test-NAME.c, and links what LDADD has of it (t/local.mk).
if HAVE_CMOCKA
unit_tests = \
	%D%/test-acl \
	%D%/test-admin \
	%D%/test-apache-files \
	%D%/test-auth \
	%D%/test-base \
	%D%/test-check \
	%D%/test-claim \
	%D%/test-cli \
	%D%/test-client-loop \
	%D%/test-client-losses \
	%D%/test-client-older \
	%D%/test-client-outcomes \
	%D%/test-client-requests \
	%D%/test-client-sasl \
	%D%/test-client-session \
	%D%/test-client-unknown \
	%D%/test-client-watches \
	%D%/test-clients \
	%D%/test-code \
	%D%/test-config \
	%D%/test-config-ensemble \
	%D%/test-config-identity \
	%D%/test-config-keys \
	%D%/test-connect-string \
	%D%/test-driver-commit \
	%D%/test-dynamic-config \
	%D%/test-election \
	%D%/test-election-aside \
	%D%/test-election-rules \
	%D%/test-ensemble \
	%D%/test-ensemble-requests \
	%D%/test-ensemble-return \
	%D%/test-fourletter \
	%D%/test-fs-change \
	%D%/test-fs-commit \
	%D%/test-fs-content \
	%D%/test-fs-inject \
	%D%/test-fs-messages \
	%D%/test-fs-name \
	%D%/test-fs-node \
	%D%/test-fs-opener \
	%D%/test-fs-overflow \
	%D%/test-fs-rename \
	%D%/test-fs-retry \
	%D%/test-fs-znode \
	%D%/test-gather \
	%D%/test-history \
	%D%/test-io \
	%D%/test-io-tls \
	%D%/test-jaas \
	%D%/test-jks \
	%D%/test-jute \
	%D%/test-links \
	%D%/test-local-sessions \
	%D%/test-log-file \
	%D%/test-memory \
	%D%/test-pace \
	%D%/test-path \
	%D%/test-peers \
	%D%/test-peers-messages \
	%D%/test-peers-reach \
	%D%/test-peers-strangers \
	%D%/test-prep \
	%D%/test-properties \
	%D%/test-quota \
	%D%/test-recall-log \
	%D%/test-records \
	%D%/test-relay \
	%D%/test-replay \
	%D%/test-room \
	%D%/test-sasl \
	%D%/test-server \
	%D%/test-server-refusals \
	%D%/test-server-removal \
	%D%/test-server-sasl \
	%D%/test-server-sessions \
	%D%/test-server-vectors \
	%D%/test-session \
	%D%/test-snapshot \
	%D%/test-spool \
	%D%/test-store \
	%D%/test-store-append \
	%D%/test-store-commit \
	%D%/test-store-damage \
	%D%/test-store-generations \
	%D%/test-store-log-place \
	%D%/test-store-others \
	%D%/test-store-standing \
	%D%/test-store-tree-worker \
	%D%/test-throttles \
	%D%/test-tls \
	%D%/test-tree \
	%D%/test-txn \
	%D%/test-watch \
	%D%/test-zab-codecs \
	%D%/test-zab-leader \
	%D%/test-zab-learner \
	%D%/test-zab-strangers \
	%D%/test-zab-vectors \
	%D%/test-znode-index \
	$(cluster_tests)
check_PROGRAMS += $(unit_tests)
TESTS += $(unit_tests)

# These bring modules of their own, in the place of the product's.
fake_mount = %D%/fake-mount.c %D%/fake-mount.h %D%/fake-znodes.c %D%/fake-znodes.h
t_unit_test_fs_change_SOURCES = %D%/test-fs-change.c $(fake_mount)
t_unit_test_fs_rename_SOURCES = %D%/test-fs-rename.c $(fake_mount)

# These stand between the product and what it calls.
t_unit_test_driver_commit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=store_commit
t_unit_test_store_append_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pwrite
t_unit_test_store_standing_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=rename -Wl,--wrap=fsync

zab_order = %D%/zab-order.c %D%/zab-order.h
t_unit_test_zab_leader_SOURCES = %D%/test-zab-leader.c $(zab_order)
t_unit_test_zab_learner_SOURCES = %D%/test-zab-learner.c $(zab_order)

election_fixture = %D%/election-fixture.c %D%/election-fixture.h
t_unit_test_election_SOURCES = %D%/test-election.c $(election_fixture)
t_unit_test_election_aside_SOURCES = %D%/test-election-aside.c $(election_fixture)
t_unit_test_election_rules_SOURCES = %D%/test-election-rules.c $(election_fixture)

# Clusters live in the simulators' world, whose cores have mutations.
check_LIBRARIES += %D%/libcluster.a
t_unit_libcluster_a_SOURCES = \
	%D%/cluster.c %D%/cluster.h \
	%D%/fake-driver.c \
	%D%/replica-cluster.c %D%/replica-cluster.h \
	%D%/zab-cluster.c %D%/zab-cluster.h \
	%D%/zab-skip.c %D%/zab-skip.h
t_unit_libcluster_a_CPPFLAGS = $(mutable)
cluster_libs = t/unit/libcluster.a $(sim_libs) $(CMOCKA_LIBS)

cluster_tests = \
	%D%/test-election-world \
	%D%/test-reconfig \
	%D%/test-replica \
	%D%/test-replica-chaos \
	%D%/test-replica-epoch \
	%D%/test-replica-read-only \
	%D%/test-replica-runs \
	%D%/test-zab \
	%D%/test-zab-disks \
	%D%/test-zab-growth \
	%D%/test-zab-identity \
	%D%/test-zab-masters

t_unit_test_election_world_CPPFLAGS = $(mutable)
t_unit_test_election_world_LDADD = $(cluster_libs)
t_unit_test_reconfig_CPPFLAGS = $(mutable)
t_unit_test_reconfig_LDADD = $(cluster_libs)
t_unit_test_replica_CPPFLAGS = $(mutable)
t_unit_test_replica_LDADD = $(cluster_libs)
t_unit_test_replica_chaos_CPPFLAGS = $(mutable)
t_unit_test_replica_chaos_LDADD = $(cluster_libs)
t_unit_test_replica_epoch_CPPFLAGS = $(mutable)
t_unit_test_replica_epoch_LDADD = $(cluster_libs)
t_unit_test_replica_read_only_CPPFLAGS = $(mutable)
t_unit_test_replica_read_only_LDADD = $(cluster_libs)
t_unit_test_replica_runs_CPPFLAGS = $(mutable)
t_unit_test_replica_runs_LDADD = $(cluster_libs)
t_unit_test_zab_CPPFLAGS = $(mutable)
t_unit_test_zab_LDADD = $(cluster_libs)
t_unit_test_zab_disks_CPPFLAGS = $(mutable)
t_unit_test_zab_disks_LDADD = $(cluster_libs)
t_unit_test_zab_growth_CPPFLAGS = $(mutable)
t_unit_test_zab_growth_LDADD = $(cluster_libs)
t_unit_test_zab_identity_CPPFLAGS = $(mutable)
t_unit_test_zab_identity_LDADD = $(cluster_libs)
t_unit_test_zab_masters_CPPFLAGS = $(mutable)
t_unit_test_zab_masters_LDADD = $(cluster_libs)
t_unit_test_election_world_SOURCES = %D%/test-election-world.c \
	%D%/apache-election.c %D%/apache-election.h %D%/election-world.c %D%/election-world.h
endif

# Not a test by itself: t/t2100-client-session.sh runs it.
check_PROGRAMS += %D%/client-load

# What more than one test is made of, the fuzzers (t/fuzz) among them.
check_LIBRARIES += %D%/libfixtures.a
t_unit_libfixtures_a_SOURCES = \
	%D%/certificates.c %D%/certificates.h \
	t/fuzz/driver.c t/fuzz/fuzz.h \
	%D%/roundtrip.c %D%/roundtrip.h \
	%D%/tree-copy.c %D%/tree-copy.h \
	%D%/vectors.c %D%/vectors.h
if HAVE_CMOCKA
t_unit_libfixtures_a_SOURCES += \
	%D%/client-fixture.c %D%/client-fixture.h \
	%D%/config-fixture.c %D%/config-fixture.h \
	%D%/fake-driver.c %D%/fake-driver.h \
	%D%/fake-ensemble.c %D%/fake-ensemble.h \
	%D%/peers-fixture.c %D%/peers-fixture.h \
	%D%/raw-socket.c %D%/raw-socket.h \
	%D%/server-fixture.c %D%/server-fixture.h \
	%D%/store-fixture.c %D%/store-fixture.h \
	t/sim/store/crash-vfs.c t/sim/store/crash-vfs.h \
	t/sim/store/store-rig.c t/sim/store/store-rig.h
endif

EXTRA_DIST += %D%/cmocka.h %D%/turn.h %D%/znode-stat.h %D%/vectors-client.txt %D%/vectors-election.txt \
	%D%/vectors-log.txt %D%/vectors-quorum.txt %D%/vectors-snapshot.txt
