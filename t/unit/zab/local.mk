# Tests of replica/zab.
unit_tests += \
	%D%/test-candidacy \
	%D%/test-claim \
	%D%/test-election \
	%D%/test-election-withdraw \
	%D%/test-election-rules \
	%D%/test-history \
	%D%/test-rights \
	%D%/test-zab-codecs \
	%D%/test-zab-deposed \
	%D%/test-zab-digests \
	%D%/test-zab-duplicate \
	%D%/test-zab-handover-steps \
	%D%/test-zab-heartbeat \
	%D%/test-zab-leader \
	%D%/test-zab-learner \
	%D%/test-zab-old-peers \
	%D%/test-zab-strangers \
	%D%/test-zab-suspect \
	%D%/test-zab-vectors

%D%/%: LDADD = t/unit/lib/libshared.a replica/zab/libzab.a \
	src/zk/libzk.a src/base/libbase.a $(CRYPTO_LIBS) $(CMOCKA_LIBS)

zab_order = %D%/zab-order.c %D%/zab-order.h
t_unit_zab_test_zab_leader_SOURCES = %D%/test-zab-leader.c $(zab_order)
t_unit_zab_test_zab_learner_SOURCES = %D%/test-zab-learner.c $(zab_order)

zab_peers = %D%/zab-peers.c %D%/zab-peers.h $(zab_order)
t_unit_zab_test_zab_deposed_SOURCES = %D%/test-zab-deposed.c $(zab_peers)
t_unit_zab_test_zab_lines_SOURCES = %D%/test-zab-lines.c $(zab_peers)
t_unit_zab_test_zab_digests_SOURCES = %D%/test-zab-digests.c $(zab_peers)
t_unit_zab_test_zab_duplicate_SOURCES = %D%/test-zab-duplicate.c $(zab_peers)
t_unit_zab_test_zab_handover_steps_SOURCES = %D%/test-zab-handover-steps.c $(zab_peers)
t_unit_zab_test_zab_heartbeat_SOURCES = %D%/test-zab-heartbeat.c $(zab_peers)
t_unit_zab_test_zab_old_peers_SOURCES = %D%/test-zab-old-peers.c $(zab_peers)
t_unit_zab_test_zab_suspect_SOURCES = %D%/test-zab-suspect.c $(zab_peers)

election_fixture = %D%/election-fixture.c %D%/election-fixture.h
t_unit_zab_test_candidacy_SOURCES = %D%/test-candidacy.c $(election_fixture)
t_unit_zab_test_election_SOURCES = %D%/test-election.c $(election_fixture)
t_unit_zab_test_election_withdraw_SOURCES = %D%/test-election-withdraw.c $(election_fixture)
t_unit_zab_test_election_rules_SOURCES = %D%/test-election-rules.c $(election_fixture)

# These tests run consensus cores in the simulators' world.
cluster_tests += \
	%D%/test-election-world \
	%D%/test-reconfig \
	%D%/test-zab \
	%D%/test-zab-destination \
	%D%/test-zab-disks \
	%D%/test-zab-growth \
	%D%/test-zab-handover \
	%D%/test-zab-slow-disk \
	%D%/test-zab-identity \
	%D%/test-zab-lines \
	%D%/test-zab-masters \
	%D%/test-zab-memory \
	%D%/test-zab-releases \
	%D%/test-zab-severed \
	%D%/test-zab-view
t_unit_zab_test_election_world_CPPFLAGS = $(mutable)
t_unit_zab_test_election_world_SOURCES = %D%/test-election-world.c \
	%D%/apache-election.c %D%/apache-election.h %D%/election-world.c %D%/election-world.h
