# Tests of replica/admin, config, driver, http, metrics, system and zkfsd.
unit_tests += \
	%D%/test-admin \
	%D%/test-apache-file \
	%D%/test-check \
	%D%/test-clients \
	%D%/test-config \
	%D%/test-config-ensemble \
	%D%/test-config-guard \
	%D%/test-config-identity \
	%D%/test-config-keys \
	%D%/test-data-summary \
	%D%/test-dynamic-config \
	%D%/test-fourletter \
	%D%/test-memory \
	%D%/test-memory-limit \
	%D%/test-page \
	%D%/test-past-pool \
	%D%/test-room
if HAVE_HTTP
unit_tests += %D%/test-http-front
endif

%D%/%: LDADD = t/unit/zkfsd/libfixtures.a t/sim/store/librig.a t/unit/lib/libshared.a \
	$(zkfsd_LDADD) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_zkfsd_libfixtures_a_SOURCES = \
	%D%/config-fixture.c %D%/config-fixture.h
