noinst_LIBRARIES += replica/config/libconfig.a
replica_config_libconfig_a_SOURCES = \
	%D%/config_check.c \
	%D%/config_grants.c \
	%D%/config_guard.c %D%/config_guard.h \
	%D%/config_http.c \
	%D%/config_identity.c \
	%D%/config_keys.c %D%/config_keys.h \
	%D%/config_load.c \
	%D%/config_members.c \
	%D%/config_needs.c %D%/config_needs.h \
	%D%/config_quantity.c %D%/config_quantity.h \
	%D%/config_show.c %D%/config_show.h \
	%D%/config_tls.c \
	%D%/config_value.c \
	%D%/configuration.c %D%/configuration.h \
	%D%/configuration_impl.h \
	%D%/derived_file.c %D%/derived_file.h \
	%D%/dynamic_config.c %D%/dynamic_config.h \
	%D%/plain_port.c %D%/plain_port.h \
	%D%/port_note.c %D%/port_note.h \
	%D%/secure_port.c %D%/secure_port.h \
	%D%/translation.c %D%/translation.h
