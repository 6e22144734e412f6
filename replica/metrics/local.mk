noinst_LIBRARIES += replica/metrics/libmetrics.a
replica_metrics_libmetrics_a_SOURCES = \
	%D%/metrics.c %D%/metrics.h \
	%D%/summary.c %D%/summary.h
