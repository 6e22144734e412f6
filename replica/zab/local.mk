noinst_LIBRARIES += replica/zab/libzab.a
zab_sources = \
	$(quorum_sources) \
	%D%/action.c \
	%D%/candidacy.c %D%/candidacy.h \
	%D%/contacts.c %D%/contacts.h \
	%D%/delivery.c %D%/delivery.h \
	%D%/destination.c %D%/destination.h \
	%D%/digests.c %D%/digests.h \
	%D%/duplicate.c %D%/duplicate.h \
	%D%/election.c %D%/election.h \
	%D%/election_check.c \
	%D%/election_votes.c %D%/election_votes.h \
	%D%/formation.c %D%/formation.h \
	%D%/handover.c %D%/handover.h \
	%D%/health.c %D%/health.h \
	%D%/heartbeat.c %D%/heartbeat.h \
	%D%/large_txn.c %D%/large_txn.h \
	%D%/leader.c \
	%D%/leader_broadcast.c \
	%D%/leader_catch_up.c \
	%D%/leader_feed.c \
	%D%/leader_patience.c \
	%D%/leader_sync.c \
	%D%/learner.c \
	%D%/learner_broadcast.c \
	%D%/master.c \
	%D%/memory.c %D%/memory.h \
	%D%/mutation.h \
	%D%/quorum.c \
	%D%/reconfig.c \
	%D%/role.c \
	%D%/strangers.c \
	%D%/suspect.c %D%/suspect.h \
	%D%/slow_disk.c %D%/slow_disk.h \
	%D%/status.c \
	%D%/view.c %D%/view.h \
	%D%/view_exchange.c \
	%D%/waiting.c \
	%D%/zab.c %D%/zab.h \
	%D%/zab_impl.h
replica_zab_libzab_a_SOURCES = $(zab_sources)

# The same with deliberate faults, for t/sim.
check_LIBRARIES += %D%/libzab-mutable.a
replica_zab_libzab_mutable_a_SOURCES = $(zab_sources) %D%/mutation.c
replica_zab_libzab_mutable_a_CPPFLAGS = $(AM_CPPFLAGS) -DWITH_MUTATIONS
