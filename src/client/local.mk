noinst_LIBRARIES += src/client/libclient.a
src_client_libclient_a_SOURCES = \
	%D%/attrs_entry.c %D%/attrs_entry.h \
	%D%/auth_file.c %D%/auth_file.h \
	%D%/client.c %D%/client.h \
	%D%/config_file.c %D%/config_file.h \
	%D%/config_values.c %D%/config_values.h \
	%D%/ensemble_query.c %D%/ensemble_query.h \
	%D%/ensemble_survey.c %D%/ensemble_survey.h \
	%D%/identity.c %D%/identity.h \
	%D%/privacy.c %D%/privacy.h \
	%D%/protect.c %D%/protect.h \
	%D%/word.c %D%/word.h

# What a program with a client session links.
client_libs = src/client/libclient.a src/sasl/libsasl.a src/io/libio.a src/zk/libzk.a \
	src/base/libbase.a $(SASL_LIBS) $(UV_LIBS)
