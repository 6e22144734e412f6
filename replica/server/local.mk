noinst_LIBRARIES += replica/server/libserver.a
server_sources = \
	%D%/action.c \
	%D%/answer.c %D%/answer.h \
	%D%/audit.c %D%/audit.h \
	%D%/audit_line.c %D%/audit_line.h \
	%D%/authentication.c \
	%D%/author.c %D%/author.h \
	%D%/bucket.c %D%/bucket.h \
	%D%/check.c \
	%D%/commit.c \
	%D%/connection.c %D%/connection.h \
	%D%/establish.c \
	%D%/forward.c \
	%D%/hold.c \
	%D%/intake.c \
	%D%/keeper.c \
	%D%/last_listing.c %D%/last_listing.h \
	%D%/learners.c \
	%D%/lease.c \
	%D%/limiting.c \
	%D%/local.c \
	%D%/move.c \
	%D%/mutation.h \
	%D%/past.c \
	%D%/proposal.c \
	%D%/queue.c \
	%D%/read.c %D%/read.h \
	%D%/read_estimate.c \
	%D%/read_list.c \
	%D%/read_multi.c \
	%D%/recall_log.c %D%/recall_log.h \
	%D%/reconfig.c %D%/reconfig.h \
	%D%/relay.c \
	%D%/removal.c \
	%D%/replica.c %D%/replica.h \
	%D%/replica_actions.c \
	%D%/replica_clients.c \
	%D%/replica_deferred_free.c \
	%D%/replica_hold.c \
	%D%/replica_impl.h \
	%D%/replica_link.c \
	%D%/replica_prefetch.c \
	%D%/replica_snapshot.c \
	%D%/reply.c \
	%D%/role.c \
	%D%/server.c %D%/server.h \
	%D%/server_impl.h \
	%D%/stats.c \
	%D%/sync.c \
	%D%/tick.c \
	%D%/touch.c \
	%D%/usage.c \
	%D%/watching.c
replica_server_libserver_a_SOURCES = $(server_sources)

# The same with deliberate faults, for t/sim.
check_LIBRARIES += %D%/libserver-mutable.a
replica_server_libserver_mutable_a_SOURCES = $(server_sources) %D%/mutation.c
replica_server_libserver_mutable_a_CPPFLAGS = $(AM_CPPFLAGS) -DWITH_MUTATIONS
