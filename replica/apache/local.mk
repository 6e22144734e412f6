noinst_LIBRARIES += replica/apache/libapache.a
replica_apache_libapache_a_SOURCES = \
	%D%/apache_data.c %D%/apache_data.h \
	%D%/apache_file.c %D%/apache_file.h \
	%D%/apache_load.c \
	%D%/apache_log_file.c %D%/apache_log_file.h \
	%D%/apache_replay.c \
	%D%/apache_source.c %D%/apache_source.h \
	%D%/progress.c %D%/progress.h
