noinst_LIBRARIES += src/sasl/libsasl.a
src_sasl_libsasl_a_SOURCES = \
	%D%/client_login.c \
	%D%/exchange.c %D%/exchange.h \
	%D%/jaas.c %D%/jaas_expand.c %D%/jaas.h \
	%D%/login.c %D%/login.h %D%/login_impl.h \
	%D%/principal.c %D%/principal.h \
	%D%/steps.c %D%/steps.h
