# Tests. All of them, cmocka programs and shell scripts alike, speak TAP to the
# one driver, and make check counts their points together.

AM_TESTS_ENVIRONMENT = \
	CMOCKA_MESSAGE_OUTPUT=TAP; export CMOCKA_MESSAGE_OUTPUT; \
	srcdir='$(abs_top_srcdir)'; export srcdir; \
	builddir='$(abs_top_builddir)'; export builddir; \
	ASAN_OPTIONS='detect_leaks=1:abort_on_error=0'; export ASAN_OPTIONS; \
	UBSAN_OPTIONS='print_stacktrace=1'; export UBSAN_OPTIONS; \
	TSAN_OPTIONS='die_after_fork=0'; export TSAN_OPTIONS;

TEST_EXTENSIONS = .sh
LOG_DRIVER = env AM_TAP_AWK='$(AWK)' $(SHELL) $(top_srcdir)/build-aux/tap-driver.sh
LOG_COMPILER = $(top_srcdir)/%D%/lib/cmocka-tap.sh
SH_LOG_DRIVER = $(LOG_DRIVER)
# A shell test that ends early has no plan or says so; its status counts nothing twice.
AM_SH_LOG_DRIVER_FLAGS = --ignore-exit

# Shell tests, numbered by area: 00 the project itself, 2x the replica and its protocol, 3x the mount,
# 4x ensembles. One line here adds a script to make check and to scripts/test --all.
SH_TESTS = \
	%D%/t0000-harness.sh \
	%D%/t0001-layers.sh \
	%D%/t0002-lists.sh \
	%D%/t0003-runner.sh \
	%D%/t0004-explore.sh \
	%D%/t0005-hardening.sh \
	%D%/t0006-lint.sh \
	%D%/t0010-install.sh \
	%D%/t0012-release.sh \
	%D%/t0020-package.sh \
	%D%/t0022-day.sh \
	%D%/t2000-clients.sh \
	%D%/t2001-wire.sh \
	%D%/t2002-same-answers.sh \
	%D%/t2010-zkfsd.sh \
	%D%/t2012-run-as.sh \
	%D%/t2014-check.sh \
	%D%/t2016-private-copies.sh \
	%D%/t2018-log.sh \
	%D%/t2020-store.sh \
	%D%/t2022-failed-sync.sh \
	%D%/t2030-others-at-data.sh \
	%D%/t2040-backup.sh \
	%D%/t2042-scheduled-backup.sh \
	%D%/t2044-history.sh \
	%D%/t2046-history-limits.sh \
	%D%/t2048-history-backlog.sh \
	%D%/t2050-identity.sh \
	%D%/t2060-sasl.sh \
	%D%/t2070-kerberos.sh \
	%D%/t2080-tls.sh \
	%D%/t2081-trust.sh \
	%D%/t2100-client-session.sh \
	%D%/t2110-sessions.sh \
	%D%/t2120-throttles.sh \
	%D%/t2130-memory.sh \
	%D%/t2140-stalls.sh \
	%D%/t2142-crowds.sh \
	%D%/t2150-limits.sh \
	%D%/t2152-many-watches.sh \
	%D%/t2190-seeds.sh \
	%D%/t2200-consensus.sh \
	%D%/t2210-whole-replicas.sh \
	%D%/t2300-takeover.sh \
	%D%/t2310-export.sh \
	%D%/t2320-takeover-files.sh \
	%D%/t2330-takeover-trees.sh \
	%D%/t2400-http.sh \
	%D%/t2405-http-access.sh \
	%D%/t2410-page.sh \
	%D%/t2415-long-pages.sh \
	%D%/t2420-zkcli.sh \
	%D%/t2422-zkcli-scripting.sh \
	%D%/t2423-zkcli-multi.sh \
	%D%/t2424-zkcli-configuration.sh \
	%D%/t2426-auth-file.sh \
	%D%/t2428-deleteall.sh \
	%D%/t2430-past.sh \
	%D%/t2432-revert.sh \
	%D%/t2434-revert-counters.sh \
	%D%/t2435-revert-versions.sh \
	%D%/t2436-revert-live.sh \
	%D%/t2437-log.sh \
	%D%/t2438-erase.sh \
	%D%/t2900-kill9.sh \
	%D%/t3000-mount.sh \
	%D%/t3010-host-list.sh \
	%D%/t3020-fstab.sh \
	%D%/t3100-tree.sh \
	%D%/t3105-rename.sh \
	%D%/t3106-replaced.sh \
	%D%/t3107-under-replacement.sh \
	%D%/t3108-protected-mv.sh \
	%D%/t3109-mv-in-quota.sh \
	%D%/t3110-types.sh \
	%D%/t3120-values.sh \
	%D%/t3121-compare-and-set.sh \
	%D%/t3122-close.sh \
	%D%/t3130-create-modes.sh \
	%D%/t3131-tethered.sh \
	%D%/t3132-owners.sh \
	%D%/t3140-attributes.sh \
	%D%/t3141-sync.sh \
	%D%/t3150-tools.sh \
	%D%/t3152-edits.sh \
	%D%/t3160-recipes.sh \
	%D%/t3161-etc-recipes.sh \
	%D%/t3162-released-recipes.sh \
	%D%/t3170-posix.sh \
	%D%/t3171-links.sh \
	%D%/t3172-posix-tools.sh \
	%D%/t3173-posix-released.sh \
	%D%/t3174-remote-modes.sh \
	%D%/t3180-round-trips.sh \
	%D%/t3181-outdated-cache.sh \
	%D%/t3182-local-costs.sh \
	%D%/t3184-huge-directory.sh \
	%D%/t3200-inotify.sh \
	%D%/t3205-bursts.sh \
	%D%/t3210-end-of-mount.sh \
	%D%/t3220-made-anew.sh \
	%D%/t3225-removed-root.sh \
	%D%/t3226-removed-names.sh \
	%D%/t3227-linked-root.sh \
	%D%/t3230-watch-nodes.sh \
	%D%/t3240-containers.sh \
	%D%/t3250-locks.sh \
	%D%/t3255-lock-handover.sh \
	%D%/t3257-lock-failover.sh \
	%D%/t3260-zkrun-lock.sh \
	%D%/t3261-zkrun-lock-faults.sh \
	%D%/t3262-zkrun-register.sh \
	%D%/t3263-zkrun-watch.sh \
	%D%/t3300-no-server.sh \
	%D%/t3310-killed-mount.sh \
	%D%/t3400-embedded.sh \
	%D%/t3410-local-users.sh \
	%D%/t3420-boot.sh \
	%D%/t3430-stale.sh \
	%D%/t3500-tls.sh \
	%D%/t3600-model.sh \
	%D%/t3601-generated.sh \
	%D%/t3602-mutations.sh \
	%D%/t3603-generated-cases.sh \
	%D%/t3610-exactly-once.sh \
	%D%/t3620-lost-replies.sh \
	%D%/t3700-past.sh \
	%D%/t3710-since.sh \
	%D%/t4000-ensemble.sh \
	%D%/t4010-killed.sh \
	%D%/t4020-snapshot-killed.sh \
	%D%/t4030-partition.sh \
	%D%/t4040-full-disk.sh \
	%D%/t4045-frozen-disk.sh \
	%D%/t4050-config.sh \
	%D%/t4051-config-mistakes.sh \
	%D%/t4060-words.sh \
	%D%/t4070-scripts.sh \
	%D%/t4071-get.sh \
	%D%/t4072-options.sh \
	%D%/t4074-init.sh \
	%D%/t4076-container.sh \
	%D%/t4080-strangers.sh \
	%D%/t4090-sasl.sh \
	%D%/t4100-mixed.sh \
	%D%/t4105-every-write.sh \
	%D%/t4110-removal.sh \
	%D%/t4120-quotas.sh \
	%D%/t4130-local-sessions.sh \
	%D%/t4140-read-only.sh \
	%D%/t4150-observer-masters.sh \
	%D%/t4160-tls.sh \
	%D%/t4170-greedy-clients.sh \
	%D%/t4172-budget.sh \
	%D%/t4174-runaway.sh \
	%D%/t4180-descriptors.sh \
	%D%/t4200-migration.sh \
	%D%/t4210-upgrade.sh \
	%D%/t4212-formats.sh \
	%D%/t4214-upgrade-mounts.sh \
	%D%/t4216-stored-data.sh \
	%D%/t4220-takeover.sh \
	%D%/t4300-nodes.sh \
	%D%/t4305-stale-nodes.sh \
	%D%/t4310-old-disk.sh \
	%D%/t4312-wrong-address.sh \
	%D%/t4314-duplicate-id.sh \
	%D%/t4315-duplicate-id-mixed.sh \
	%D%/t4320-starts.sh \
	%D%/t4330-growth.sh \
	%D%/t4340-reconfig.sh \
	%D%/t4342-reconfig-ports.sh \
	%D%/t4344-read-only-config.sh \
	%D%/t4350-reconfig-mixed.sh \
	%D%/t4360-grow-and-shrink.sh \
	%D%/t4370-restore.sh \
	%D%/t4380-recover.sh \
	%D%/t4390-operations.sh \
	%D%/t4391-day.sh \
	%D%/t4392-securing.sh \
	%D%/t4393-three-nodes.sh \
	%D%/t4394-examples.sh \
	%D%/t4396-manual-lists.sh \
	%D%/t4400-life.sh \
	%D%/t4500-names.sh \
	%D%/t4502-tls-members.sh \
	%D%/t4504-long-partition.sh \
	%D%/t4505-idle-elections.sh \
	%D%/t4506-silent-responder.sh \
	%D%/t4508-ordinary-hosts.sh \
	%D%/t4520-sync.sh \
	%D%/t4530-recall.sh \
	%D%/t4540-severed.sh \
	%D%/t4560-changed-lines.sh \
	%D%/t4570-coordination.sh \
	%D%/t4571-kept-locks.sh \
	%D%/t4572-recipes-under-faults.sh \
	%D%/t4573-leases.sh \
	%D%/t4600-status.sh \
	%D%/t4601-warnings.sh \
	%D%/t4602-joining.sh \
	%D%/t4603-warnings-mixed.sh \
	%D%/t4605-status-mixed.sh \
	%D%/t4610-handover.sh \
	%D%/t4620-load.sh \
	%D%/t4621-largest.sh \
	%D%/t4630-past-ensemble.sh \
	%D%/t4632-past-mixed.sh \
	%D%/t4634-history-model.sh \
	%D%/t4635-history-gaps.sh \
	%D%/t4636-revert-mixed.sh \
	%D%/t4637-past-members.sh \
	%D%/t4638-erase-mixed.sh \
	%D%/t4640-catch-up.sh \
	%D%/t4650-large-listings.sh \
	%D%/t4660-wrong-tree.sh \
	%D%/t4662-apache-followers.sh \
	%D%/t4664-maxbuffer.sh \
	%D%/t4670-damage.sh \
	%D%/t4672-damage-trials.sh \
	%D%/t4674-damaged-member.sh \
	%D%/t4676-salvage.sh \
	%D%/t4677-live-copies.sh \
	%D%/t4678-member-trials.sh \
	%D%/t4700-unusual-starts.sh \
	%D%/t4800-failover.sh \
	%D%/t4810-stalled-disk.sh \
	%D%/t4820-stale-failover.sh \
	%D%/t4821-move-home.sh \
	%D%/t4822-stale-blocked-reads.sh \
	%D%/t4900-keeper.sh \
	%D%/t4901-keeper-ensemble.sh \
	%D%/t4902-keeper-mixed.sh \
	%D%/t4903-keeper-removal-mixed.sh \
	%D%/t4905-clickhouse.sh \
	%D%/t4910-recreated.sh \
	%D%/t4911-client-features.sh

include t/sim/local.mk
TESTS += $(SH_TESTS)
EXTRA_DIST += $(SH_TESTS) \
	%D%/life/__init__.py \
	%D%/life/__main__.py \
	%D%/life/clients.py \
	%D%/life/config.py \
	%D%/life/ensemble.py \
	%D%/life/expect.py \
	%D%/life/life.py \
	%D%/life/model.py \
	%D%/life/server.py \
	%D%/life/steps/__init__.py \
	%D%/life/steps/backups.py \
	%D%/life/steps/crashes.py \
	%D%/life/steps/members.py \
	%D%/life/steps/mistakes.py \
	%D%/life/steps/programs.py \
	%D%/life/steps/restores.py \
	%D%/life/steps/step.py

include t/lib/local.mk

# A test program links the LDADD of its folder: the pattern with the longest folder applies. It
# depends on those libraries alone, so a change relinks only the programs that it can affect.
%D%/%: LDADD = t/unit/lib/libshared.a $(zkfsd_LDADD) $(FUSE_LIBS)
tree_libs = replica/tree/libtree.a src/zk/libzk.a src/base/libbase.a $(DEFLATE_LIBS) $(CRYPTO_LIBS)
.SECONDEXPANSION:
$(check_PROGRAMS): $$(filter %.a,$$(LDADD))

# What failed or killed tests left; a mount among it is not entered.
clean-local: clean-trash
.PHONY: clean-trash
clean-trash:
	-rm -rf --one-file-system $(builddir)/t/trash.*

include t/unit/local.mk
include t/fuzz/local.mk
include t/model/local.mk
include t/bench/local.mk
include t/suites.mk
