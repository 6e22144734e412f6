noinst_LIBRARIES += replica/zab/libzab.a
zab_sources = \
	$(quorum_sources) \
	%D%/action.c %D%/action.h \
	%D%/announce.c %D%/announce.h \
	%D%/candidacy.c %D%/candidacy.h \
	%D%/claims.c %D%/claims.h \
	%D%/contacts.c %D%/contacts.h \
	%D%/delivery.c %D%/delivery.h \
	%D%/destination.c %D%/destination.h \
	%D%/digests.c %D%/digests.h \
	%D%/dispute.c %D%/dispute.h \
	%D%/duplicate.c %D%/duplicate.h \
	%D%/election.c %D%/election.h \
	%D%/election_check.c \
	%D%/election_send.c %D%/election_send.h \
	%D%/election_trace.c %D%/election_trace.h \
	%D%/election_votes.c %D%/election_votes.h \
	%D%/follow.h \
	%D%/formation.c %D%/formation.h \
	%D%/handover.c %D%/handover.h \
	%D%/handover_obstacles.c %D%/handover_obstacles.h \
	%D%/health.c %D%/health.h \
	%D%/heartbeat.c %D%/heartbeat.h \
	%D%/large_txn.c %D%/large_txn.h \
	%D%/lead.c %D%/lead.h \
	%D%/leader.c %D%/leader.h \
	%D%/leader_answers.c %D%/leader_answers.h \
	%D%/leader_broadcast.c %D%/leader_broadcast.h \
	%D%/leader_catch_up.c %D%/leader_catch_up.h \
	%D%/leader_feed.c %D%/leader_feed.h \
	%D%/leader_handshake.c %D%/leader_handshake.h \
	%D%/leader_inform.c %D%/leader_inform.h \
	%D%/leader_links.c %D%/leader_links.h \
	%D%/leader_suspect.c %D%/leader_suspect.h \
	%D%/leader_sync.c %D%/leader_sync.h \
	%D%/learner.c %D%/learner.h \
	%D%/learner_broadcast.c %D%/learner_broadcast.h \
	%D%/lineage.c %D%/lineage.h \
	%D%/master.c %D%/master.h \
	%D%/memory.c %D%/memory.h \
	%D%/mutation.h \
	%D%/patience.c %D%/patience.h \
	%D%/quorum.c %D%/quorum.h \
	%D%/reconfig.c %D%/reconfig.h \
	%D%/role.c %D%/role.h \
	%D%/self.c %D%/self.h \
	%D%/slow_disk.c %D%/slow_disk.h \
	%D%/status.c \
	%D%/storage.c %D%/storage.h \
	%D%/strangers.c %D%/strangers.h \
	%D%/suspect.c %D%/suspect.h \
	%D%/view.c %D%/view.h \
	%D%/view_exchange.c %D%/view_exchange.h \
	%D%/waiting.c %D%/waiting.h \
	%D%/zab.c %D%/zab.h \
	%D%/zab_impl.h
replica_zab_libzab_a_SOURCES = $(zab_sources)

# The same with deliberate faults, for t/sim.
check_LIBRARIES += %D%/libzab-mutable.a
replica_zab_libzab_mutable_a_SOURCES = $(zab_sources) %D%/mutation.c
replica_zab_libzab_mutable_a_CPPFLAGS = $(AM_CPPFLAGS) -DWITH_MUTATIONS
