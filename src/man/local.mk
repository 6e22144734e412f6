dist_man_MANS += \
	%D%/zkcli.1 \
	%D%/zkfs-init.8 \
	%D%/zkfs-recipes.7 \
	%D%/zkfs.8 \
	%D%/zkfsd-migrate.7 \
	%D%/zkfsd-operations.7 \
	%D%/zkfsd.8 \
	%D%/zoo.cfg.5

# mount.zkfs is zkfs by another name, in the manual too.
install-data-local: install-manual-link
uninstall-local: uninstall-manual-link
.PHONY: install-manual-link uninstall-manual-link
install-manual-link:
	$(MKDIR_P) '$(DESTDIR)$(man8dir)'
	ln -sf zkfs.8 '$(DESTDIR)$(man8dir)/mount.zkfs.8'
uninstall-manual-link:
	rm -f '$(DESTDIR)$(man8dir)/mount.zkfs.8'
