noinst_LIBRARIES += replica/io/libreplicaio.a
replica_io_libreplicaio_a_SOURCES = \
	%D%/audit.c %D%/audit.h \
	%D%/background.c %D%/background.h \
	%D%/by_hand.c %D%/by_hand.h \
	%D%/check.c %D%/check.h \
	%D%/clients.c %D%/clients.h \
	%D%/config_http.c \
	%D%/config_identity.c \
	%D%/config_keys.c %D%/config_keys.h \
	%D%/config_load.c \
	%D%/config_members.c \
	%D%/config_show.h \
	%D%/config_tls.c \
	%D%/config_value.c \
	%D%/configuration.c %D%/configuration.h \
	%D%/configuration_impl.h \
	%D%/driver.c %D%/driver.h \
	%D%/driver_admin.c %D%/driver_admin.h \
	%D%/driver_clients.c \
	%D%/driver_commit.c \
	%D%/driver_impl.h \
	%D%/driver_members.c \
	%D%/driver_metrics.c \
	%D%/driver_open.c \
	%D%/driver_peers.c \
	%D%/driver_restore.c \
	%D%/driver_room.c \
	%D%/driver_sasl.c \
	%D%/driver_store.c \
	%D%/driver_transfer.c %D%/driver_transfer.h \
	%D%/driver_view.c \
	%D%/dynamic_config.c %D%/dynamic_config.h \
	%D%/environment.c %D%/environment.h \
	%D%/export.c %D%/export.h \
	%D%/fourletter.c %D%/fourletter.h \
	%D%/fourletter_dump.c %D%/fourletter_dump.h \
	%D%/http.h \
	%D%/import.c %D%/import.h \
	%D%/log_print.c %D%/log_print.h \
	%D%/process.c %D%/process.h \
	%D%/memory.c %D%/memory.h \
	%D%/notify.c %D%/notify.h \
	%D%/recovery.c %D%/recovery.h \
	%D%/restore.c %D%/restore.h \
	%D%/restore_source.c %D%/restore_source.h \
	%D%/room.c %D%/room.h \
	%D%/survey.c %D%/survey.h \
	%D%/snapshot_file.c %D%/snapshot_file.h \
	%D%/status.c %D%/status.h \
	%D%/takeover.c %D%/takeover.h \
	%D%/takeover_mark.c %D%/takeover_mark.h \
	%D%/tls_setup.c %D%/tls_setup.h

if HAVE_HTTP
replica_io_libreplicaio_a_SOURCES += %D%/http.c %D%/http_impl.h %D%/http_answer.c \
	%D%/http_front.c %D%/http_front.h \
	%D%/http_lines.c %D%/http_listen.c %D%/http_listen.h %D%/http_request.c
else
replica_io_libreplicaio_a_SOURCES += %D%/http_absent.c
endif

bin_PROGRAMS += zkfsd
zkfsd_SOURCES = %D%/main.c
zkfsd_LDADD = \
	replica/io/libreplicaio.a \
	replica/apache/libapache.a \
	replica/peers/libpeers.a \
	replica/store/libstore.a \
	replica/admin/libadmin.a \
	replica/server/libserver.a \
	replica/metrics/libmetrics.a \
	replica/zab/libzab.a \
	replica/tree/libtree.a \
	src/io/libio.a \
	src/sasl/libsasl.a \
	src/zk/libzk.a \
	src/base/libbase.a \
	$(UV_LIBS) $(SQLITE_LIBS) $(CRYPTO_LIBS) $(DEFLATE_LIBS) $(SASL_LIBS) $(HTTP_LIBS)
