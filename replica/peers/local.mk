noinst_LIBRARIES += replica/peers/libpeers.a
replica_peers_libpeers_a_SOURCES = \
	%D%/initiation.c %D%/initiation.h \
	%D%/peers_arrival.c \
	%D%/peers_dial.c \
	%D%/peers_duplicates.c %D%/peers_duplicates.h \
	%D%/peers_election.c %D%/peers_election.h \
	%D%/peers_idle.c \
	%D%/peers_links.c %D%/peers_links.h \
	%D%/peers_listen.c %D%/peers_listen.h \
	%D%/peers_impl.h \
	%D%/peers_loopback.c %D%/peers_loopback.h \
	%D%/peers_names.c %D%/peers_names.h \
	%D%/peers_probe.c \
	%D%/peers_sasl.c %D%/peers_sasl.h \
	%D%/peers_wire.c \
	%D%/sparse_log.h
