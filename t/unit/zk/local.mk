# Tests of src/zk and src/client.
unit_tests += \
	%D%/test-acl \
	%D%/test-client-lease \
	%D%/test-client-loop \
	%D%/test-client-losses \
	%D%/test-client-offer \
	%D%/test-client-older \
	%D%/test-client-outcomes \
	%D%/test-client-requests \
	%D%/test-client-sasl \
	%D%/test-client-session \
	%D%/test-client-standby \
	%D%/test-client-unknown \
	%D%/test-client-watches \
	%D%/test-code \
	%D%/test-connect-string \
	%D%/test-ensemble-crowds \
	%D%/test-jute \
	%D%/test-past \
	%D%/test-path \
	%D%/test-records \
	%D%/test-when

%D%/%: LDADD = t/unit/zk/libfixtures.a t/unit/lib/libshared.a $(client_libs) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_zk_libfixtures_a_SOURCES = \
	%D%/client-fixture.c %D%/client-fixture.h

# t/t2100-client-session.sh runs this program.
check_PROGRAMS += %D%/client-load
