noinst_LIBRARIES += replica/driver/libdriver.a
replica_driver_libdriver_a_SOURCES = \
	%D%/clients.c %D%/clients.h \
	%D%/descriptors.c %D%/descriptors.h \
	%D%/driver.c %D%/driver.h \
	%D%/driver_admin.c %D%/driver_admin.h \
	%D%/driver_body.c %D%/driver_body.h \
	%D%/driver_budget.c %D%/driver_budget.h \
	%D%/driver_checkup.c \
	%D%/driver_clients.c %D%/driver_clients.h \
	%D%/driver_commit.c %D%/driver_commit.h \
	%D%/driver_feeds.c %D%/driver_feeds.h \
	%D%/driver_grants.c %D%/driver_grants.h \
	%D%/driver_history.c %D%/driver_history.h \
	%D%/driver_impl.c %D%/driver_impl.h \
	%D%/driver_limits.c %D%/driver_limits.h \
	%D%/driver_listen.c %D%/driver_listen.h \
	%D%/driver_members.c %D%/driver_members.h \
	%D%/driver_memory.c %D%/driver_memory.h \
	%D%/driver_metrics.c %D%/driver_metrics.h \
	%D%/driver_move.c %D%/driver_move.h \
	%D%/driver_open.c %D%/driver_open.h \
	%D%/driver_past.c %D%/driver_past.h \
	%D%/driver_peers.c %D%/driver_peers.h \
	%D%/driver_ports.h \
	%D%/driver_repair.c %D%/driver_repair.h \
	%D%/driver_restore.c \
	%D%/driver_room.c %D%/driver_room.h \
	%D%/driver_sasl.c %D%/driver_sasl.h \
	%D%/driver_store.c %D%/driver_store.h \
	%D%/driver_transfer.c %D%/driver_transfer.h \
	%D%/driver_turn.c %D%/driver_turn.h \
	%D%/driver_view.c \
	%D%/driver_words.c %D%/driver_words.h \
	%D%/driver_wrong_tree.c %D%/driver_wrong_tree.h \
	%D%/fourletter.c %D%/fourletter.h \
	%D%/fourletter_dump.c %D%/fourletter_dump.h \
	%D%/group_check.c %D%/group_check.h \
	%D%/past_access.c %D%/past_changed.c %D%/past_log.c %D%/past_znode.c \
	%D%/past_job.c %D%/past_job.h \
	%D%/past_owner.c \
	%D%/past_pool.c %D%/past_pool.h \
	%D%/preflight.c %D%/preflight.h \
	%D%/tls_setup.c %D%/tls_setup.h \
	%D%/tls_upkeep.c %D%/tls_upkeep.h
