# Simulations: the real code in a world that breaks.
#
#	world/		time, network, disks, machines, and what breaks them
#	core/		what zabsim runs on the machines: the consensus core, below a small server
#	replica/	what replicasim runs there: whole replicas
#	mount/		what mountsim adds: the real mount, on a model of the kernel
#	check/		what must hold
#	scenario/	what lies behind an ensemble, and cases that are played on purpose
#	store/		the real store on a disk that loses what was not synced
mutable = $(AM_CPPFLAGS) -DWITH_MUTATIONS

check_LIBRARIES += %D%/libsim.a
t_sim_libsim_a_SOURCES = \
	%D%/world/actions.c \
	%D%/world/disk.c %D%/world/disk.h \
	%D%/world/drain.c \
	%D%/world/ensemble.c %D%/world/ensemble.h \
	%D%/world/event.h \
	%D%/world/faults.c %D%/world/faults.h \
	%D%/world/host.c %D%/world/host.h \
	%D%/world/mail.c %D%/world/mail.h \
	%D%/world/neighbor.c %D%/world/neighbor.h \
	%D%/world/net.c %D%/world/net.h \
	%D%/world/shapes.c %D%/world/shapes.h \
	%D%/world/stream.c \
	%D%/world/world.c %D%/world/world.h \
	%D%/core/app.c %D%/core/app.h \
	%D%/core/client.c %D%/core/client.h \
	%D%/core/core.c %D%/core/core.h \
	%D%/core/ensemble.c %D%/core/ensemble.h \
	%D%/core/puppet.c %D%/core/puppet.h \
	%D%/core/reconfigure.c %D%/core/reconfigure.h \
	%D%/core/server.c %D%/core/server.h \
	%D%/check/check.c %D%/check/check.h %D%/check/check-impl.h \
	%D%/check/history.c %D%/check/history.h \
	%D%/check/lease.c \
	%D%/check/promise.c \
	%D%/check/strict.c %D%/check/strict.h \
	%D%/check/sum.c %D%/check/sum.h \
	%D%/check/tree.c %D%/check/tree.h \
	%D%/replica/client.c %D%/replica/client.h %D%/replica/client-impl.h \
	%D%/replica/ensemble.c %D%/replica/ensemble.h \
	%D%/replica/expiry.c %D%/replica/expiry.h \
	%D%/replica/memory.c %D%/replica/memory.h \
	%D%/replica/replica.c %D%/replica/replica.h \
	%D%/replica/rows.c %D%/replica/rows.h \
	%D%/replica/reader.c %D%/replica/reader.h \
	%D%/replica/watch.c \
	%D%/replica/wire.c \
	%D%/scenario/damaged.c %D%/scenario/damaged.h \
	%D%/scenario/failovers.c %D%/scenario/failovers.h \
	%D%/scenario/life.c %D%/scenario/life.h \
	%D%/scenario/misdirected.c %D%/scenario/misdirected.h \
	%D%/scenario/moved.c %D%/scenario/moved.h \
	%D%/scenario/operator.c %D%/scenario/operator.h \
	%D%/scenario/past.c %D%/scenario/past.h \
	%D%/scenario/resized.c %D%/scenario/resized.h \
	%D%/scenario/severed.c %D%/scenario/severed.h \
	%D%/scenario/story.c %D%/scenario/story.h \
	%D%/scenario/strangers.c %D%/scenario/strangers.h \
	%D%/command.c %D%/command.h \
	%D%/run.c %D%/run.h
t_sim_libsim_a_CPPFLAGS = $(mutable)
sim_libs = t/sim/libsim.a replica/server/libserver-mutable.a replica/metrics/libmetrics.a replica/tree/libtree.a \
	replica/zab/libzab-mutable.a src/zk/libzk.a src/base/libbase.a $(DEFLATE_LIBS) $(CRYPTO_LIBS) $(CMOCKA_LIBS)
%D%/%: LDADD = $(sim_libs)

check_PROGRAMS += %D%/zabsim %D%/replicasim
t_sim_zabsim_CPPFLAGS = $(mutable)
t_sim_replicasim_CPPFLAGS = $(mutable)

if HAVE_MOUNTSIM
check_PROGRAMS += %D%/mountsim
t_sim_mountsim_SOURCES = %D%/mountsim.c \
	%D%/mount/audit.c %D%/mount/audit.h \
	%D%/mount/conn.c \
	%D%/mount/dcache.c \
	%D%/mount/device.c \
	%D%/mount/helpers.c \
	%D%/mount/kernel.h \
	%D%/mount/look.c %D%/mount/look.h \
	%D%/mount/machine.c %D%/mount/machine.h \
	%D%/mount/mishap.c %D%/mount/mishap.h \
	%D%/mount/play.c %D%/mount/play.h \
	%D%/mount/process.c %D%/mount/process.h \
	%D%/mount/scene.c %D%/mount/scene.h \
	%D%/mount/task.c %D%/mount/task.h \
	%D%/mount/truth.c %D%/mount/truth.h \
	%D%/mount/user.c %D%/mount/user.h \
	%D%/mount/uv.c \
	%D%/mount/vfs.c %D%/mount/vfs.h \
	%D%/mount/walk.c \
	%D%/mount/watcher.c %D%/mount/watcher.h \
	%D%/mount/writer.c %D%/mount/writer.h
t_sim_mountsim_CPPFLAGS = $(mutable)
t_sim_mountsim_LDFLAGS = $(AM_LDFLAGS) $(mountsim_wraps:%=-Wl,--wrap=%)
t_sim_mountsim_LDADD = %D%/libsealed.a fs/libfs.a $(client_libs) $(FUSE_LIBS) $(DEFLATE_LIBS) $(CRYPTO_LIBS)
mountsim_wraps = clock_gettime getrandom writev heap_trim_step log_say word_ask word_cancel \
	fuse_lowlevel_notify_inval_inode call_of_thread mountpoint_request_max_ms notifier_send \
	invalidator_send

# The mount and the server have functions of the same names. So this library has the servers and
# their world as one object, of which only the simulator's functions are visible.
sealed_libs = %D%/libsim.a replica/server/libserver-mutable.a replica/metrics/libmetrics.a \
	replica/tree/libtree.a replica/zab/libzab-mutable.a
CLEANFILES += %D%/libsealed.a %D%/sealed.o
%D%/libsealed.a: $(sealed_libs)
	$(AM_V_GEN)$(CC) -r -nostdlib -fno-lto -o %D%/sealed.o -u sim_command -u sim_whole_replicas $(sealed_libs)
	$(AM_V_at)$(OBJCOPY) -w -G 'sim_*' -G 'whole_*' -G server_config_init %D%/sealed.o
	$(AM_V_at)rm -f $@ && $(AR) rcs $@ %D%/sealed.o
endif

if HAVE_CMOCKA
check_LIBRARIES += %D%/store/librig.a
t_sim_store_librig_a_SOURCES = \
	%D%/store/crash-inode.c %D%/store/crash-inode.h \
	%D%/store/crash-vfs.c %D%/store/crash-vfs.h \
	%D%/store/store-rig.c %D%/store/store-rig-dirs.c %D%/store/store-rig.h
%D%/store/%: LDADD = t/sim/store/librig.a replica/store/libstore.a replica/sqlite/libsqlite.a replica/zab/libzab.a \
	$(tree_libs) $(SQLITE_LIBS) $(CMOCKA_LIBS)

sim_tests = %D%/scenario/test-scenarios %D%/scenario/test-formations %D%/store/test-store-crash \
	%D%/scenario/test-wrong-trees %D%/store/test-store-convert %D%/store/test-store-resync
check_PROGRAMS += $(sim_tests)
TESTS += $(sim_tests)
t_sim_scenario_test_scenarios_CPPFLAGS = $(mutable)
t_sim_scenario_test_formations_CPPFLAGS = $(mutable)
t_sim_scenario_test_wrong_trees_CPPFLAGS = $(mutable)
crash_disk_ldflags = $(AM_LDFLAGS) -Wl,--wrap=rename -Wl,--wrap=fsync -Wl,--wrap=posix_fadvise
t_sim_store_test_store_convert_LDFLAGS = $(crash_disk_ldflags)
t_sim_store_test_store_resync_LDFLAGS = $(crash_disk_ldflags)
t_sim_store_test_store_crash_LDFLAGS = $(crash_disk_ldflags)
endif
