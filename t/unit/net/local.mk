# Tests of src/io, src/tls and src/sasl.
unit_tests += \
	%D%/test-freshness \
	%D%/test-io \
	%D%/test-io-tls \
	%D%/test-jaas \
	%D%/test-jks \
	%D%/test-loop \
	%D%/test-tls
if HAVE_SASL
unit_tests += %D%/test-sasl
endif

%D%/%: LDADD = t/unit/net/libfixtures.a t/unit/lib/libshared.a src/sasl/libsasl.a src/io/libio.a \
	src/base/libbase.a $(SASL_LIBS) $(UV_LIBS) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_net_libfixtures_a_SOURCES = \
	%D%/certificates.c %D%/certificates.h
