# Unit tests. Each is test-NAME.c, and links what LDADD has of it (t/local.mk).
if HAVE_CMOCKA
unit_tests = \
	%D%/base/test-base \
	%D%/base/test-log-file \
	%D%/base/test-properties \
	%D%/base/test-spool \
	%D%/cli/test-cli \
	%D%/fs/test-fs-change \
	%D%/fs/test-fs-commit \
	%D%/fs/test-fs-content \
	%D%/fs/test-fs-inject \
	%D%/fs/test-fs-messages \
	%D%/fs/test-fs-name \
	%D%/fs/test-fs-node \
	%D%/fs/test-fs-opener \
	%D%/fs/test-fs-overflow \
	%D%/fs/test-fs-rename \
	%D%/fs/test-fs-retry \
	%D%/fs/test-fs-znode \
	%D%/net/test-io \
	%D%/net/test-io-tls \
	%D%/net/test-jaas \
	%D%/net/test-jks \
	%D%/net/test-sasl \
	%D%/net/test-tls \
	%D%/peers/test-links \
	%D%/peers/test-peers \
	%D%/peers/test-peers-messages \
	%D%/peers/test-peers-reach \
	%D%/peers/test-peers-strangers \
	%D%/server/test-ensemble \
	%D%/server/test-ensemble-requests \
	%D%/server/test-ensemble-return \
	%D%/server/test-local-sessions \
	%D%/server/test-prep \
	%D%/server/test-quota \
	%D%/server/test-recall-log \
	%D%/server/test-relay \
	%D%/server/test-replay \
	%D%/server/test-server \
	%D%/server/test-server-refusals \
	%D%/server/test-server-removal \
	%D%/server/test-server-sasl \
	%D%/server/test-server-sessions \
	%D%/server/test-server-vectors \
	%D%/server/test-throttles \
	%D%/store/test-gather \
	%D%/store/test-pace \
	%D%/store/test-store \
	%D%/store/test-store-append \
	%D%/store/test-store-commit \
	%D%/store/test-store-damage \
	%D%/store/test-store-generations \
	%D%/store/test-store-log-place \
	%D%/store/test-store-others \
	%D%/store/test-store-standing \
	%D%/store/test-store-tree-worker \
	%D%/tree/test-apache-files \
	%D%/tree/test-auth \
	%D%/tree/test-session \
	%D%/tree/test-snapshot \
	%D%/tree/test-tree \
	%D%/tree/test-txn \
	%D%/tree/test-watch \
	%D%/tree/test-znode-index \
	%D%/zab/test-claim \
	%D%/zab/test-election \
	%D%/zab/test-election-aside \
	%D%/zab/test-election-rules \
	%D%/zab/test-history \
	%D%/zab/test-zab-codecs \
	%D%/zab/test-zab-leader \
	%D%/zab/test-zab-learner \
	%D%/zab/test-zab-strangers \
	%D%/zab/test-zab-vectors \
	%D%/zk/test-acl \
	%D%/zk/test-client-loop \
	%D%/zk/test-client-losses \
	%D%/zk/test-client-older \
	%D%/zk/test-client-outcomes \
	%D%/zk/test-client-requests \
	%D%/zk/test-client-sasl \
	%D%/zk/test-client-session \
	%D%/zk/test-client-unknown \
	%D%/zk/test-client-watches \
	%D%/zk/test-code \
	%D%/zk/test-connect-string \
	%D%/zk/test-jute \
	%D%/zk/test-path \
	%D%/zk/test-records \
	%D%/zkfsd/test-admin \
	%D%/zkfsd/test-check \
	%D%/zkfsd/test-clients \
	%D%/zkfsd/test-config \
	%D%/zkfsd/test-config-ensemble \
	%D%/zkfsd/test-config-identity \
	%D%/zkfsd/test-config-keys \
	%D%/zkfsd/test-driver-commit \
	%D%/zkfsd/test-dynamic-config \
	%D%/zkfsd/test-fourletter \
	%D%/zkfsd/test-memory \
	%D%/zkfsd/test-room \
	$(cluster_tests)
check_PROGRAMS += $(unit_tests)
TESTS += $(unit_tests)

# These bring modules of their own, in the place of the product's.
fake_mount = %D%/fs/fake-mount.c %D%/fs/fake-mount.h %D%/fs/fake-znodes.c %D%/fs/fake-znodes.h
t_unit_fs_test_fs_change_SOURCES = %D%/fs/test-fs-change.c $(fake_mount)
t_unit_fs_test_fs_rename_SOURCES = %D%/fs/test-fs-rename.c $(fake_mount)

# These stand between the product and what it calls.
t_unit_zkfsd_test_driver_commit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=store_commit
t_unit_store_test_store_append_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pwrite
t_unit_store_test_store_standing_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=rename -Wl,--wrap=fsync

zab_order = %D%/zab/zab-order.c %D%/zab/zab-order.h
t_unit_zab_test_zab_leader_SOURCES = %D%/zab/test-zab-leader.c $(zab_order)
t_unit_zab_test_zab_learner_SOURCES = %D%/zab/test-zab-learner.c $(zab_order)

election_fixture = %D%/zab/election-fixture.c %D%/zab/election-fixture.h
t_unit_zab_test_election_SOURCES = %D%/zab/test-election.c $(election_fixture)
t_unit_zab_test_election_aside_SOURCES = %D%/zab/test-election-aside.c $(election_fixture)
t_unit_zab_test_election_rules_SOURCES = %D%/zab/test-election-rules.c $(election_fixture)

# Clusters live in the simulators' world, whose cores have mutations.
check_LIBRARIES += %D%/libcluster.a
t_unit_libcluster_a_SOURCES = \
	%D%/lib/cluster.c %D%/lib/cluster.h \
	%D%/server/fake-driver.c \
	%D%/server/replica-cluster.c %D%/server/replica-cluster.h \
	%D%/zab/zab-cluster.c %D%/zab/zab-cluster.h \
	%D%/zab/zab-skip.c %D%/zab/zab-skip.h
t_unit_libcluster_a_CPPFLAGS = $(mutable)
cluster_libs = t/unit/libcluster.a $(sim_libs) $(CMOCKA_LIBS)

cluster_tests = \
	%D%/zab/test-election-world \
	%D%/zab/test-reconfig \
	%D%/server/test-replica \
	%D%/server/test-replica-chaos \
	%D%/server/test-replica-epoch \
	%D%/server/test-replica-read-only \
	%D%/server/test-replica-runs \
	%D%/zab/test-zab \
	%D%/zab/test-zab-disks \
	%D%/zab/test-zab-growth \
	%D%/zab/test-zab-identity \
	%D%/zab/test-zab-masters

t_unit_zab_test_election_world_CPPFLAGS = $(mutable)
t_unit_zab_test_election_world_LDADD = $(cluster_libs)
t_unit_zab_test_reconfig_CPPFLAGS = $(mutable)
t_unit_zab_test_reconfig_LDADD = $(cluster_libs)
t_unit_server_test_replica_CPPFLAGS = $(mutable)
t_unit_server_test_replica_LDADD = $(cluster_libs)
t_unit_server_test_replica_chaos_CPPFLAGS = $(mutable)
t_unit_server_test_replica_chaos_LDADD = $(cluster_libs)
t_unit_server_test_replica_epoch_CPPFLAGS = $(mutable)
t_unit_server_test_replica_epoch_LDADD = $(cluster_libs)
t_unit_server_test_replica_read_only_CPPFLAGS = $(mutable)
t_unit_server_test_replica_read_only_LDADD = $(cluster_libs)
t_unit_server_test_replica_runs_CPPFLAGS = $(mutable)
t_unit_server_test_replica_runs_LDADD = $(cluster_libs)
t_unit_zab_test_zab_CPPFLAGS = $(mutable)
t_unit_zab_test_zab_LDADD = $(cluster_libs)
t_unit_zab_test_zab_disks_CPPFLAGS = $(mutable)
t_unit_zab_test_zab_disks_LDADD = $(cluster_libs)
t_unit_zab_test_zab_growth_CPPFLAGS = $(mutable)
t_unit_zab_test_zab_growth_LDADD = $(cluster_libs)
t_unit_zab_test_zab_identity_CPPFLAGS = $(mutable)
t_unit_zab_test_zab_identity_LDADD = $(cluster_libs)
t_unit_zab_test_zab_masters_CPPFLAGS = $(mutable)
t_unit_zab_test_zab_masters_LDADD = $(cluster_libs)
t_unit_zab_test_election_world_SOURCES = %D%/zab/test-election-world.c \
	%D%/zab/apache-election.c %D%/zab/apache-election.h %D%/zab/election-world.c %D%/zab/election-world.h
endif

# Not a test by itself: t/t2100-client-session.sh runs it.
check_PROGRAMS += %D%/zk/client-load

# What more than one test is made of, the fuzzers (t/fuzz) among them.
check_LIBRARIES += %D%/libfixtures.a
t_unit_libfixtures_a_SOURCES = \
	%D%/net/certificates.c %D%/net/certificates.h \
	t/fuzz/driver.c t/fuzz/fuzz.h \
	%D%/zk/roundtrip.c %D%/zk/roundtrip.h \
	%D%/lib/tree-copy.c %D%/lib/tree-copy.h \
	%D%/lib/vectors.c %D%/lib/vectors.h
if HAVE_CMOCKA
t_unit_libfixtures_a_SOURCES += \
	%D%/zk/client-fixture.c %D%/zk/client-fixture.h \
	%D%/zkfsd/config-fixture.c %D%/zkfsd/config-fixture.h \
	%D%/server/fake-driver.c %D%/server/fake-driver.h \
	%D%/server/fake-ensemble.c %D%/server/fake-ensemble.h \
	%D%/peers/peers-fixture.c %D%/peers/peers-fixture.h \
	%D%/lib/raw-socket.c %D%/lib/raw-socket.h \
	%D%/server/server-fixture.c %D%/server/server-fixture.h \
	%D%/store/store-fixture.c %D%/store/store-fixture.h \
	t/sim/store/crash-vfs.c t/sim/store/crash-vfs.h \
	t/sim/store/store-rig.c t/sim/store/store-rig.h
endif

EXTRA_DIST += %D%/lib/cmocka.h %D%/lib/turn.h %D%/lib/znode-stat.h %D%/lib/vectors-client.txt %D%/lib/vectors-election.txt \
	%D%/lib/vectors-log.txt %D%/lib/vectors-quorum.txt %D%/lib/vectors-snapshot.txt
