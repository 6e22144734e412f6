noinst_LIBRARIES += src/zk/libzk.a
src_zk_libzk_a_SOURCES = \
	%D%/acl.c %D%/acl.h \
	%D%/acl_mask.c %D%/acl_mask.h \
	%D%/base64.c %D%/base64.h \
	%D%/caller.c %D%/caller.h \
	%D%/changed.c %D%/changed.h \
	%D%/client.c %D%/client.h %D%/client_impl.h \
	%D%/client_barrier.c \
	%D%/client_expect.c \
	%D%/client_inquiry.c \
	%D%/client_lease.c \
	%D%/client_loss.c \
	%D%/client_offer.c \
	%D%/client_outcome.c %D%/client_outcome.h \
	%D%/client_older.c \
	%D%/client_receive.c \
	%D%/client_request.c %D%/client_request.h \
	%D%/client_sasl.c \
	%D%/client_servers.c %D%/client_servers.h \
	%D%/client_session.c \
	%D%/client_standby.c \
	%D%/client_watches.c %D%/client_watches.h \
	%D%/code.c %D%/code.h \
	%D%/counter.c %D%/counter.h \
	%D%/digest.c %D%/digest.h \
	%D%/ensemble.c %D%/ensemble.h \
	%D%/erase.c %D%/erase.h \
	%D%/ensemble_text.c %D%/ensemble_text.h \
	%D%/ensemble_warnings.c %D%/ensemble_warnings.h \
	%D%/first_version.c %D%/first_version.h \
	%D%/grants.c %D%/grants.h \
	%D%/jute.c %D%/jute.h \
	%D%/keeper.c %D%/keeper.h \
	%D%/kind.c %D%/kind.h \
	%D%/largest.c %D%/largest.h \
	%D%/list_limit.c %D%/list_limit.h \
	%D%/load.c %D%/load.h \
	%D%/name.c %D%/name.h \
	%D%/opcode.c %D%/opcode.h \
	%D%/past.c %D%/past.h \
	%D%/path.c %D%/path.h \
	%D%/quota_text.c %D%/quota_text.h \
	%D%/read_lease.c %D%/read_lease.h \
	%D%/recall.c %D%/recall.h \
	%D%/record.c %D%/record.h \
	%D%/rename_marker.c %D%/rename_marker.h \
	%D%/shed.c %D%/shed.h \
	%D%/stamp.c %D%/stamp.h \
	%D%/stored_name.c %D%/stored_name.h \
	%D%/unreported.h \
	%D%/version.c %D%/version.h \
	%D%/when.c %D%/when.h \
	%D%/write_limits.h \
	%D%/zxid.h

# Only version.o depends on the commit. make looks the commit up each time, and changes revision.h
# only if it differs. A release archive carries the commit in the file revision. With
# --enable-developer the version names no commit, so that a commit relinks nothing.
revision = $(SHELL) $(srcdir)/scripts/revision '$(srcdir)'
look_up_revision = FORCE
if DEVELOPER
revision_header = --developer-header
else
revision_header = --header
endif
%D%/version.$(OBJEXT): %D%/revision.h
%D%/revision.h: $(look_up_revision)
	@$(MKDIR_P) $(@D) && $(revision) $(revision_header) $@
.PHONY: FORCE
FORCE:
dist-hook:
	rm -f '$(distdir)/%D%/revision' && $(revision) >'$(distdir)/%D%/revision'
EXTRA_DIST += %D%/.gitattributes %D%/revision scripts/revision
CLEANFILES += %D%/revision.h
