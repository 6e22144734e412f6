dist_man_MANS += \
	%D%/zkcli.1 \
	%D%/zkfs-access.7 \
	%D%/zkfs-backup.8 \
	%D%/zkfs-init.8 \
	%D%/zkfs-install.8 \
	%D%/zkfs-recipes.7 \
	%D%/zkfs-semantics.7 \
	%D%/zkfs.8 \
	%D%/zkfsd-http.7 \
	%D%/zkfsd-migrate.7 \
	%D%/zkfsd-operations.7 \
	%D%/zkfsd.8 \
	%D%/zkrun.1 \
	%D%/zoo.cfg.5

# mount.zkfs is zkfs by another name, and the scripts are described with their programs.
server_scripts = zkCleanup.sh zkEnv.sh zkServer.sh zkServer-initialize.sh
install-data-local: install-manual-link
uninstall-local: uninstall-manual-link
.PHONY: install-manual-link uninstall-manual-link
install-manual-link:
	$(MKDIR_P) '$(DESTDIR)$(man1dir)' '$(DESTDIR)$(man8dir)'
	ln -sf zkcli.1 '$(DESTDIR)$(man1dir)/zkCli.sh.1'
	for name in $(server_scripts); do ln -sf zkfsd.8 '$(DESTDIR)$(man8dir)'/$$name.8 || exit; done
	ln -sf zkfs.8 '$(DESTDIR)$(man8dir)/mount.zkfs.8'
uninstall-manual-link:
	rm -f '$(DESTDIR)$(man8dir)/mount.zkfs.8' '$(DESTDIR)$(man1dir)/zkCli.sh.1'
	for name in $(server_scripts); do rm -f '$(DESTDIR)$(man8dir)'/$$name.8; done
