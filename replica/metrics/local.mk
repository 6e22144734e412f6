noinst_LIBRARIES += replica/metrics/libmetrics.a
replica_metrics_libmetrics_a_SOURCES = \
	%D%/limit.c %D%/limit.h \
	%D%/load.c %D%/load.h \
	%D%/metrics.c %D%/metrics.h \
	%D%/namespaces.c %D%/namespaces.h \
	%D%/operations.c %D%/operations.h \
	%D%/summary.c %D%/summary.h
