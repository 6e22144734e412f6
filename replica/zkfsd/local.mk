# All of zkfsd's command line but its main, so that unit tests can link it.
noinst_LIBRARIES += replica/zkfsd/libzkfsd.a
replica_zkfsd_libzkfsd_a_SOURCES = \
	%D%/by_hand.c %D%/by_hand.h \
	%D%/check.c %D%/check.h \
	%D%/command_line.c %D%/command_line.h \
	%D%/dump.c %D%/dump.h \
	%D%/log_print.c %D%/log_print.h \
	%D%/run_as.c %D%/run_as.h \
	%D%/status.c %D%/status.h

# The libraries of a server, each before those that it uses.
server_libs = \
	replica/zkfsd/libzkfsd.a \
	replica/driver/libdriver.a \
	replica/http/libhttp.a \
	replica/data/libdata.a \
	replica/system/libsystem.a \
	replica/config/libconfig.a \
	replica/apache/libapache.a \
	replica/peers/libpeers.a \
	replica/history/libhistory.a \
	replica/store/libstore.a \
	replica/sqlite/libsqlite.a \
	replica/admin/libadmin.a \
	replica/server/libserver.a \
	replica/metrics/libmetrics.a \
	replica/zab/libzab.a \
	replica/tree/libtree.a \
	$(SQLITE_LIBS) $(DEFLATE_LIBS) $(HTTP_LIBS)

bin_PROGRAMS += zkfsd
zkfsd_SOURCES = %D%/main.c
zkfsd_LDFLAGS = $(common_ldflags) $(LTO_LDFLAGS)
zkfsd_LDADD = $(server_libs) $(client_libs) $(CRYPTO_LIBS)
