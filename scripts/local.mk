# Run from the source tree; scripts/test and scripts/quickstart are not installed.
EXTRA_DIST += %D%/common.sh %D%/test %D%/lint %D%/quickstart %D%/portability %D%/smoke .ci/run
EXTRA_DIST += %D%/test-run %D%/test-report %D%/build-release %D%/releases
EXTRA_DIST += %D%/test-select %D%/test-explore %D%/apache %D%/apache-jars
EXTRA_DIST += %D%/python .python-version t/requirements.txt
EXTRA_DIST += %D%/engines/host %D%/engines/lib.sh %D%/engines/images %D%/engines/docker
EXTRA_DIST += %D%/kernels/fetch %D%/kernels/run %D%/kernels/init %D%/kernels/tests
EXTRA_DIST += %D%/engines/cluster.sh %D%/engines/kubernetes
EXTRA_DIST += %D%/coverage %D%/conditions
EXTRA_DIST += %D%/measure/fast_tests.py %D%/measure/switches.py %D%/measure/switch.h

dist_bin_SCRIPTS += %D%/zkCli.sh %D%/zkServer.sh %D%/zkServer-initialize.sh %D%/zkEnv.sh
dist_bin_SCRIPTS += %D%/zkfs-init %D%/zkfs-install %D%/zkCleanup.sh

# Tutorials look for the sample in conf/ beside bin/. A shared prefix has no such folder.
EXTRA_DIST += %D%/zoo_sample.cfg
find_sample_dir = case '$(prefix)' in \
	/usr | /usr/local | '') dir='$(DESTDIR)$(sysconfdir)/zkfs' ;; \
	*) dir='$(DESTDIR)$(prefix)/conf' ;; \
	esac
install-data-local: install-sample
uninstall-local: uninstall-sample
.PHONY: install-sample uninstall-sample
install-sample:
	$(find_sample_dir) && $(MKDIR_P) "$$dir" && $(INSTALL_DATA) $(srcdir)/%D%/zoo_sample.cfg "$$dir"
uninstall-sample:
	$(find_sample_dir) && rm -f "$$dir/zoo_sample.cfg"

# The scheduled backup. systemd finds these units if the prefix is /usr or /usr/local.
dist_bin_SCRIPTS += %D%/zkfs-backup
unitdir = $(prefix)/lib/systemd/system
dist_unit_DATA = %D%/zkfs-backup.timer
EXTRA_DIST += %D%/zkfs-backup.service.in
install-data-local: install-backup-service
uninstall-local: uninstall-backup-service
.PHONY: install-backup-service uninstall-backup-service
install-backup-service:
	$(MKDIR_P) '$(DESTDIR)$(unitdir)'
	sed 's|[@]bindir@|$(bindir)|' $(srcdir)/%D%/zkfs-backup.service.in \
		>'$(DESTDIR)$(unitdir)/zkfs-backup.service'
	chmod 644 '$(DESTDIR)$(unitdir)/zkfs-backup.service'
uninstall-backup-service:
	rm -f '$(DESTDIR)$(unitdir)/zkfs-backup.service'

generatordir = $(prefix)/lib/systemd/system-generators
dist_generator_SCRIPTS = %D%/zkfs-generator

# The Debian package is built from a release, too.
EXTRA_DIST += %D%/package %D%/after-upgrade \
	%D%/debian/control \
	%D%/debian/copyright \
	%D%/debian/needrestart/zkfs.conf \
	%D%/debian/rules \
	%D%/debian/source/format \
	%D%/debian/zkfs.README.Debian \
	%D%/debian/zkfs.docs \
	%D%/debian/zkfs.install \
	%D%/debian/zkfs.lintian-overrides \
	%D%/debian/zkfs.postinst \
	%D%/debian/zkfs.postrm \
	%D%/debian/zkfs.prerm \
	%D%/debian/zkfs.srv-zk.mount \
	%D%/debian/zkfs.zkfsd.service \
	%D%/debian/zoo.cfg

EXTRA_DIST += %D%/rpm/zkfs.spec \
	%D%/container/Containerfile \
	%D%/container/Containerfile.dockerignore \
	%D%/container/compose.yaml \
	%D%/container/entrypoint \
	%D%/container/healthcheck \
	%D%/container/kubernetes.yaml \
	%D%/container/maintenance.yaml \
	%D%/container/sidecar.yaml

monitoringdir = $(pkgdatadir)/monitoring
dist_monitoring_DATA = %D%/monitoring/alerts.yml %D%/monitoring/dashboard.json

# The longer recipes of zkfs-recipes(7).
examplesdir = $(docdir)/examples
dist_examples_DATA = %D%/examples/leader.service
dist_examples_SCRIPTS = \
	%D%/examples/barrier.py \
	%D%/examples/config.py \
	%D%/examples/config.sh \
	%D%/examples/cron.py \
	%D%/examples/leader.py \
	%D%/examples/load.sh \
	%D%/examples/put.py \
	%D%/examples/register.py \
	%D%/examples/register.sh \
	%D%/examples/restart.py \
	%D%/examples/restart.sh \
	%D%/examples/save.sh \
	%D%/examples/semaphore.sh \
	%D%/examples/services.py \
	%D%/examples/upstream.sh \
	%D%/examples/work.py \
	%D%/examples/work.sh

# bash-completion looks here if the prefix is /usr or /usr/local.
completiondir = $(datadir)/bash-completion/completions
dist_completion_DATA = %D%/completion/zkcli
if HAVE_FUSE
dist_completion_DATA += %D%/completion/zkfs %D%/completion/zkrun
endif
