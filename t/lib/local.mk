# The harness of the scripts (test-lib.sh), and the functions and programs that they share.
EXTRA_DIST += \
	%D%/CuratorLocks.java \
	%D%/admin.py \
	%D%/advice.sh \
	%D%/apache-data.py \
	%D%/apache-keys.py \
	%D%/apache-keys.txt \
	%D%/apply-races.py \
	%D%/apply-trees.py \
	%D%/authors.sh \
	%D%/browser.py \
	%D%/budget.sh \
	%D%/clickhouse.py \
	%D%/clone.sh \
	%D%/closed.sh \
	%D%/cluster.py \
	%D%/cluster.sh \
	%D%/cmocka-tap.sh \
	%D%/compared.py \
	%D%/counts.py \
	%D%/crowd.py \
	%D%/damage.py \
	%D%/damage.sh \
	%D%/day-hosts.sh \
	%D%/day-services.sh \
	%D%/day-start.sh \
	%D%/day-upgrade.sh \
	%D%/day.sh \
	%D%/edits.py \
	%D%/ensemble-load.py \
	%D%/ensemble.sh \
	%D%/failover.py \
	%D%/failure.sh \
	%D%/fresh.py \
	%D%/fresh.sh \
	%D%/grants-model.py \
	%D%/greedy.py \
	%D%/history-model.py \
	%D%/holders.py \
	%D%/hosts.sh \
	%D%/huge.py %D%/huge.sh \
	%D%/inherit.py \
	%D%/keeper-model.py \
	%D%/keeper.py \
	%D%/keeper.sh \
	%D%/kinds.sh \
	%D%/last-writes.sh \
	%D%/leak.py \
	%D%/leases.py \
	%D%/limits.py \
	%D%/live_copies.py \
	%D%/manual.py \
	%D%/manual.sh \
	%D%/monitoring.py \
	%D%/name-server.py \
	%D%/names.sh \
	%D%/others.py \
	%D%/package.sh \
	%D%/past.sh \
	%D%/peer.py \
	%D%/pipelined.py \
	%D%/posix.sh \
	%D%/proxy.py \
	%D%/raw.py \
	%D%/reaper.py \
	%D%/recipes.py %D%/recipes.sh \
	%D%/reconfig.sh \
	%D%/old-peer.sh \
	%D%/refusals.py \
	%D%/releases.sh \
	%D%/replacing.py \
	%D%/restore.sh \
	%D%/revert.sh \
	%D%/same-answers.py \
	%D%/session.py \
	%D%/sim.sh \
	%D%/slow-link.py \
	%D%/status.py \
	%D%/status.sh \
	%D%/stops.sh \
	%D%/stored.py %D%/stored.sh \
	%D%/takeover.sh \
	%D%/test-lib.sh \
	%D%/tls.sh \
	%D%/trips.py \
	%D%/trips.sh \
	%D%/uring.py \
	%D%/web-servers.py \
	%D%/whole-tree.py \
	%D%/writers.py \
	%D%/zk_run.py \
	%D%/zk.py \
	%D%/zkfs.sh %D%/zkrun.sh

check_PROGRAMS += %D%/kill-load

# Tests preload these libraries. They get none of the flags of the build, which may ask for a sanitizer.
check_DATA = %D%/old-kernel.so %D%/turn-meter.so
EXTRA_DIST += %D%/old-kernel.c %D%/turn-meter.c
CLEANFILES += %D%/old-kernel.so %D%/turn-meter.so
%D%/old-kernel.so: %D%/old-kernel.c
	$(AM_V_CC)$(CC) -D_GNU_SOURCE -O2 -fPIC -shared -o $@ $(srcdir)/%D%/old-kernel.c
%D%/turn-meter.so: %D%/turn-meter.c
	$(AM_V_CC)$(CC) -D_GNU_SOURCE -O2 -fPIC -shared -o $@ $(srcdir)/%D%/turn-meter.c
t/t3185-memory.log: %D%/old-kernel.so
t/t2140-stalls.log t/t4640-catch-up.log: %D%/turn-meter.so
