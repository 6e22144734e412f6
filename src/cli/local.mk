# All of the shell but its main, so that unit tests can link it.
noinst_LIBRARIES += src/cli/libcli.a
src_cli_libcli_a_SOURCES = \
	%D%/arguments.c %D%/arguments.h \
	%D%/command.c %D%/command.h \
	%D%/command_acl.c \
	%D%/command_apply.c \
	%D%/command_compare.c \
	%D%/command_config.c \
	%D%/command_deleteall.c \
	%D%/command_digest.c \
	%D%/command_ensemble.c \
	%D%/command_erase.c \
	%D%/command_grants.c \
	%D%/command_help.c \
	%D%/command_log.c \
	%D%/command_quota.c \
	%D%/command_revert.c \
	%D%/command_session.c \
	%D%/command_shed.c \
	%D%/command_top.c \
	%D%/command_undo.c \
	%D%/command_watch.c \
	%D%/command_znode.c \
	%D%/completion.c %D%/completion.h \
	%D%/editor.h \
	%D%/diff.c %D%/diff.h \
	%D%/erase_owner.c %D%/erase_owner.h \
	%D%/erase_record.c %D%/erase_record.h \
	%D%/erase_renames.c %D%/erase_renames.h \
	%D%/file_acl.c %D%/file_acl.h \
	%D%/history_file.c %D%/history_file.h \
	%D%/input.c %D%/input.h \
	%D%/members.c %D%/members.h \
	%D%/messages.c %D%/messages.h \
	%D%/multi.c %D%/multi.h \
	%D%/old_members.c %D%/old_members.h \
	%D%/past.c %D%/past.h \
	%D%/past_log.c %D%/past_log.h \
	%D%/plan.c %D%/plan.h %D%/plan_command.c %D%/plan_counter.c %D%/plan_guard.c \
	%D%/plan_mode.c %D%/plan_order.c %D%/plan_store.c \
	%D%/plan_request.c %D%/plan_retry.c %D%/plan_send.c %D%/plan_survey.c %D%/plan_version.c \
	%D%/profile.c %D%/profile.h \
	%D%/reading.c %D%/reading.h \
	%D%/revert_hint.c %D%/revert_hint.h \
	%D%/rights.c %D%/rights.h \
	%D%/save.c %D%/save.h \
	%D%/session.c %D%/session.h \
	%D%/settings.c %D%/settings.h \
	%D%/shell.c %D%/shell.h \
	%D%/show.c %D%/show.h \
	%D%/source.h %D%/source_data.c %D%/source_ensemble.c %D%/source_files.c \
	%D%/voters.c %D%/voters.h \
	%D%/walk.c %D%/walk.h \
	%D%/words.c %D%/words.h
if HAVE_EDIT
src_cli_libcli_a_SOURCES += %D%/editor.c
else
src_cli_libcli_a_SOURCES += %D%/editor_absent.c
endif

bin_PROGRAMS += zkcli
zkcli_SOURCES = %D%/main.c
zkcli_LDADD = src/cli/libcli.a $(client_libs) $(EDIT_LIBS) $(CRYPTO_LIBS)
