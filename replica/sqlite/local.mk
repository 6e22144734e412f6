noinst_LIBRARIES += replica/sqlite/libsqlite.a
replica_sqlite_libsqlite_a_SOURCES = \
	%D%/json_member.c %D%/json_member.h \
	%D%/others.c %D%/others.h \
	%D%/store_append.c %D%/store_append.h \
	%D%/store_carve.c %D%/store_carve.h \
	%D%/store_db.c %D%/store_db.h \
	%D%/store_format.h \
	%D%/store_live.c %D%/store_live.h \
	%D%/store_probe.c %D%/store_probe.h \
	%D%/store_resync.c %D%/store_resync.h \
	%D%/store_wal.c %D%/store_wal.h \
	%D%/store_writer.c %D%/store_writer.h
