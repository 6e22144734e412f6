src_zk_libzk_a_SOURCES += %D%/version.c

# Only version.o depends on the commit. make looks the commit up each time, and changes revision.h
# only if it differs. A release archive carries the commit in the file revision.
revision = $(SHELL) $(srcdir)/scripts/revision '$(srcdir)'
look_up_revision = FORCE
%D%/version.$(OBJEXT): %D%/revision.h
%D%/revision.h: $(look_up_revision)
	@$(MKDIR_P) $(@D) && $(revision) --header $@
.PHONY: FORCE
FORCE:
dist-hook:
	rm -f '$(distdir)/%D%/revision' && $(revision) >'$(distdir)/%D%/revision'
EXTRA_DIST += %D%/revision scripts/revision
CLEANFILES += %D%/revision.h
