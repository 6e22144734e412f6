noinst_LIBRARIES += replica/server/libserver.a
server_sources = \
	%D%/action.c %D%/action.h \
	%D%/answer.c %D%/answer.h \
	%D%/audit.c %D%/audit.h \
	%D%/audit_line.c %D%/audit_line.h \
	%D%/authentication.c %D%/authentication.h \
	%D%/author.c %D%/author.h \
	%D%/barrier.c %D%/barrier.h \
	%D%/bucket.c %D%/bucket.h \
	%D%/budget.c %D%/budget.h \
	%D%/check.c \
	%D%/commit.c %D%/commit.h \
	%D%/connection.c %D%/connection.h \
	%D%/establish.c %D%/establish.h \
	%D%/forecast.c %D%/forecast.h \
	%D%/forward.c %D%/forward.h \
	%D%/grants.c %D%/grants.h \
	%D%/hold.c %D%/hold.h \
	%D%/holders.c %D%/holders.h \
	%D%/intake.c %D%/intake.h \
	%D%/keeper.c %D%/keeper.h \
	%D%/last_listing.c %D%/last_listing.h \
	%D%/learners.c %D%/learners.h \
	%D%/lease.c %D%/lease.h \
	%D%/limiting.c %D%/limiting.h \
	%D%/local.c %D%/local.h \
	%D%/move.c %D%/move.h \
	%D%/mutation.h \
	%D%/past.c %D%/past.h \
	%D%/ping.c %D%/ping.h \
	%D%/proposal.c %D%/proposal.h \
	%D%/queue.c %D%/queue.h \
	%D%/read.c %D%/read.h \
	%D%/read_estimate.c \
	%D%/read_list.c \
	%D%/read_multi.c \
	%D%/readers.h \
	%D%/recall_log.c %D%/recall_log.h \
	%D%/reconfig.c %D%/reconfig.h \
	%D%/relay.c %D%/relay.h \
	%D%/removal.c %D%/removal.h \
	%D%/replica.c %D%/replica.h \
	%D%/replica_actions.c \
	%D%/replica_clients.c \
	%D%/replica_deferred_free.c \
	%D%/replica_failover.c \
	%D%/replica_hold.c \
	%D%/replica_impl.h \
	%D%/replica_link.c \
	%D%/replica_memory.c \
	%D%/replica_prefetch.c \
	%D%/replica_readers.c \
	%D%/replica_snapshot.c \
	%D%/reply.c %D%/reply.h \
	%D%/role.c %D%/role.h \
	%D%/server.c %D%/server.h \
	%D%/server_impl.h \
	%D%/shed.c %D%/shed.h \
	%D%/sides.c %D%/sides.h \
	%D%/stats.c \
	%D%/sync.c %D%/sync.h \
	%D%/tick.c \
	%D%/touch.c %D%/touch.h \
	%D%/usage.c %D%/usage.h \
	%D%/watching.c %D%/watching.h
replica_server_libserver_a_SOURCES = $(server_sources)

# The same with deliberate faults, for t/sim.
check_LIBRARIES += %D%/libserver-mutable.a
replica_server_libserver_mutable_a_SOURCES = $(server_sources) %D%/mutation.c
replica_server_libserver_mutable_a_CPPFLAGS = $(AM_CPPFLAGS) -DWITH_MUTATIONS
