noinst_LIBRARIES += src/sasl/libsasl.a
src_sasl_libsasl_a_SOURCES = \
	%D%/client_login.c \
	%D%/exchange.h \
	%D%/jaas.c %D%/jaas_expand.c %D%/jaas.h \
	%D%/kerberos_files.c %D%/kerberos_files.h \
	%D%/login.h \
	%D%/principal.c %D%/principal.h \
	%D%/steps.c %D%/steps.h
if HAVE_SASL
src_sasl_libsasl_a_SOURCES += %D%/exchange.c %D%/login.c %D%/login_impl.h
else
src_sasl_libsasl_a_SOURCES += %D%/absent.c
endif
