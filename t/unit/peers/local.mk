# Tests of replica/peers.
unit_tests += \
	%D%/test-links \
	%D%/test-peers \
	%D%/test-peers-messages \
	%D%/test-peers-probe \
	%D%/test-peers-reach \
	%D%/test-peers-strangers

%D%/%: LDADD = t/unit/peers/libfixtures.a t/unit/lib/libshared.a replica/peers/libpeers.a \
	replica/zab/libzab.a $(client_libs) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_peers_libfixtures_a_SOURCES = \
	%D%/peers-fixture.c %D%/peers-fixture.h
