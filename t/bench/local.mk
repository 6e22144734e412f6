# Benchmarks: built by make check, run by hand (t/bench/bench, t/bench/bench-mount).
check_PROGRAMS += %D%/bench-store %D%/etcdload %D%/fsload %D%/nullquorum \
	%D%/nullserver %D%/zkload %D%/zkmany
if HAVE_FUSE
check_PROGRAMS += %D%/nullfs
endif
load_tool = %D%/tool.c %D%/tool.h
t_bench_etcdload_SOURCES = %D%/etcdload.c $(load_tool)
t_bench_nullquorum_SOURCES = %D%/nullquorum.c $(load_tool)
t_bench_nullserver_SOURCES = %D%/nullserver.c $(load_tool)
t_bench_zkload_SOURCES = %D%/zkload.c $(load_tool)
t_bench_zkmany_SOURCES = %D%/zkmany.c $(load_tool)

EXTRA_DIST += t/bench/bench t/bench/bench-ensemble t/bench/bench-failover t/bench/bench-growth \
	t/bench/bench-data-check t/bench/bench-deleteall t/bench/bench-fleet t/bench/bench-lock \
	t/bench/bench-fresh t/bench/bench-history t/bench/bench-mount t/bench/bench-starts
EXTRA_DIST += %D%/bench-apply %D%/bench-commands %D%/jobs
EXTRA_DIST += %D%/bench-hiccups %D%/hiccups/clients.py %D%/hiccups/ensemble.py \
	%D%/hiccups/faults.py %D%/hiccups/loads.py %D%/hiccups/report.py %D%/hiccups/rows.py \
	%D%/hiccups/slow-sync.c %D%/hiccups/trial.py
