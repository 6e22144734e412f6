#include "replica/data/restore.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/apache/apache_data.h"
#include "replica/config/dynamic_config.h"
#include "replica/data/import.h"
#include "replica/data/restore_source.h"
#include "replica/data/restored_grants.h"
#include "replica/data/takeover.h"
#include "replica/data/takeover_fence.h"
#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "replica/store/store_replace.h"
#include "replica/tree/granted.h"
#include "replica/zab/zab.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"

static bool is_observer(const struct config *config)
{
	return config_is_ensemble(config) && config_self(config)->is_observer;
}

/* ---- the epoch ---- */

/* Damage is the usual reason for a restore, so what can't be read is left out. */
static int64_t epoch_known_here(const struct config *config, const struct store_dir *old)
{
	int64_t epoch = number_max(zxid_epoch((zxid_t)config_version(config)),
				   zxid_epoch((zxid_t)dynamic_config_newest(config)));
	struct error ignored;
	struct store_state_row state;
	struct apache_data data;
	struct apache_end end;

	if (store_state_read(old, &state, &ignored) == 0)
		epoch = number_max(epoch,
				   number_max(state.accepted_epoch, zxid_epoch(state.logged_zxid)));
	if (apache_data_open(&data, config->data_dir, config->data_log_dir, &ignored) == 0 &&
	    apache_data_is_there(&data) && apache_data_find_end(&data, &end, &ignored) == 0)
		epoch = number_max(epoch, end.accepted_epoch);
	apache_data_release(&data);
	return epoch;
}

static int choose_epoch(int64_t known, int64_t epoch_min, int64_t *ret_epoch,
			struct error *ret_error)
{
	if (known > RESTORE_EPOCH_MAX - RESTORE_EPOCH_MARGIN)
		return error_set(ret_error, -ERANGE,
				 "epoch %" PRId64 " leaves too few epochs for a new history",
				 known);
	*ret_epoch = number_max(known + RESTORE_EPOCH_MARGIN, epoch_min);
	return 0;
}

/* ---- the tree ---- */

/*
 * Equal on every server that restores the same data, in whatever form, and keeps the same
 * revocations. Servers with equal digests may synchronize without a snapshot. Never 0.
 */
static uint64_t digest_of(const struct tree *tree)
{
	const uint64_t key[2] = {tree_digest(tree), (uint64_t)tree_zxid(tree)};

	return restored_grants_hash(tree, siphash(key, "", 0)) | 1;
}

/* Returns how many ephemerals that has removed. */
static size_t expire_session(struct tree *tree, session_id_t id, zxid_t zxid)
{
	const struct tree_session *session;
	size_t count = 0;

	for (; (session = tree_find_session(tree, id)) && session->ephemerals.count > 0; count++) {
		char *path = bytes_dup(map_entry_key(map_first(&session->ephemerals)));

		(void)tree_delete(tree, bytes_of_text(path), zxid); /* it is there */
		free(path);
	}
	tree_close_session(tree, id);
	return count;
}

/* Removing an ephemeral that has children can end other sessions, so the ids are listed first. */
static size_t expire_sessions(struct tree *tree, zxid_t zxid)
{
	session_id_t *ids = NULL;
	size_t id_count = 0;
	size_t capacity = 0;
	size_t count = 0;

	for (const struct tree_session *at = NULL; (at = tree_next_session(tree, at));) {
		ids = mem_grow(ids, id_count, &capacity, sizeof(*ids));
		ids[id_count++] = at->id;
	}
	for (size_t i = 0; i < id_count; i++)
		count += expire_session(tree, ids[i], zxid);
	free(ids);
	return count;
}

/* A member writes its configuration there when it starts; a single server has none. */
static void forget_members(struct tree *tree)
{
	const struct znode *znode = tree_find(tree, bytes_of_text(TREE_CONFIG_PATH));

	if (znode && bytes_size(znode_data(znode)) > 0)
		(void)tree_set_data(tree, bytes_of_text(TREE_CONFIG_PATH), bytes_of("", 0), 0, 0,
				    0); /* it is there */
}

/* ---- the new store ---- */

/* Takes the tree. */
static int install(struct import *import, struct tree *tree, struct restore_report *report,
		   struct error *ret_error)
{
	zxid_t zxid = zxid_make((uint32_t)report->epoch, 0);
	struct store_epochs epochs = {
		.accepted_epoch = report->epoch,
		.current_epoch = report->epoch,
		.standing = ZAB_ALONE,
	};
	struct buf marks;
	int error;

	buf_init(&marks, STORE_MARKS_SIZE_MAX);
	zab_write_restored(&marks, digest_of(tree), zxid);
	epochs.marks = buf_bytes(&marks);
	report->removed_count = expire_sessions(tree, zxid);
	forget_members(tree);
	tree_set_zxid(tree, zxid);
	error = import_install_tree(import, tree, &epochs, ret_error);
	buf_release(&marks);
	return error;
}

/* The new store is no more readable than the source, in any of its forms, or the old store. */
static int keep_private(const struct config *config, const char *source, const char *directory,
			struct error *ret_error)
{
	char *databases = data_dir_databases(directory);
	char *apache = mem_printf("%s/version-2", source ? source : "");
	int error = privacy_take_from_store(databases, config->data_dir);

	if (!error && source)
		error = privacy_inherit(databases, source);
	if (!error && source)
		error = privacy_inherit(databases, apache);
	if (!error && source)
		error = privacy_take_from_store(databases, source);
	if (error)
		error_set(ret_error, error, "%s: %s", databases, strerror(-error));
	free(apache);
	free(databases);
	return error;
}

/* Takes the tree. */
static int make_store(const struct config *config, const char *source, const char *directory,
		      struct tree *tree, struct restore_report *report, struct error *ret_error)
{
	struct import import;
	int error = import_open_staged(&import, config, directory, ret_error);

	if (!error)
		error = keep_private(config, source, directory, ret_error);
	if (!error)
		error = import_load(&import, ret_error);
	if (!error && !is_observer(config))
		error = install(&import, tree, report, ret_error);
	else
		tree_free(tree);
	import_close(&import);
	return error;
}

/* ---- the grants ---- */

static bool is_closed(const struct store_dir *old)
{
	struct store_state_row state;
	struct error ignored;

	return store_state_read(old, &state, &ignored) == 0 && state.is_closed;
}

struct present_grants {
	struct tree *saved; /* These two are as restored_grants_keep takes them. */
	bool is_complete;
};

static struct present_grants load_present_grants(const struct config *config,
						 const struct store_dir *old)
{
	const struct store_files own = {.data = old->data, .log = old->log, .is_locked = true};
	struct restore_source present = {0};
	struct present_grants grants = {0};
	struct error ignored;

	if (restore_source_load_own(config, &own, &present, &ignored) < 0)
		return grants;
	grants.saved = restored_grants_save(present.tree);
	grants.is_complete = !present.flaw.text[0] && present.last_zxid <= tree_zxid(present.tree);
	tree_free(present.tree);
	return grants;
}

static void keep_grants(const struct config *config, const struct present_grants *present,
			struct tree *tree, struct restore_report *report)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	restored_grants_keep(tree, present->saved, present->is_complete, config->initial_grants,
			     &text);
	buf_append(&text, "", 1);
	report->grants = (char *)text.data;
	report->is_closed = granted_find_table(tree) || config->initial_grants;
}

/* ---- all of it ---- */

static int load(const struct config *config, const struct restore_request *request,
		const struct store_dir *old, struct restore_source *ret_source,
		struct error *ret_error)
{
	const struct store_files own = {.data = old->data, .log = old->log, .is_locked = true};

	if (request->source)
		return restore_source_load(request->source, config, ret_source, ret_error);
	if (is_observer(config))
		return error_set(ret_error, -EINVAL,
				 "server %" PRId64 " is an observer, which can't lead: back it up "
				 "with --backup, and give that to a voter with --restore",
				 config->myid);
	if (old->is_new)
		return error_set(ret_error, -ENOENT,
				 "there is no data to recover in %s: run this on the server "
				 "that still has its data",
				 config->data_dir);
	return restore_source_load_own(config, &own, ret_source, ret_error);
}

static int prepare(const struct config *config, const struct restore_request *request,
		   const struct store_replacement *replacement, struct restore_report *report,
		   struct error *ret_error)
{
	struct restore_source source = {0};
	int64_t known;
	bool was_closed = is_closed(&replacement->old);
	/* This comes first, so that only one tree is in memory at a time. */
	struct present_grants present =
		was_closed && request->source ? load_present_grants(config, &replacement->old)
					      : (struct present_grants){.is_complete = !was_closed};
	int error = load(config, request, &replacement->old, &source, ret_error);

	if (!error) {
		report->time_ms = data_summary_of_tree(source.tree).newest_ms;
		report->znode_count = tree_znode_count(source.tree);
		keep_grants(config, &present, source.tree, report);
	}
	tree_free(present.saved);
	if (error)
		return error;
	report->zxid = tree_zxid(source.tree);
	report->last_zxid = source.last_zxid;
	report->flaw = source.flaw;
	report->session_count = tree_session_count(source.tree);
	known = number_max(source.epoch, zxid_epoch(tree_highest_zxid(source.tree)));
	known = number_max(known, epoch_known_here(config, &replacement->old));
	error = choose_epoch(known, request->epoch_min, &report->epoch, ret_error);
	if (!error)
		return make_store(config, request->source, replacement->staging, source.tree,
				  report, ret_error);
	tree_free(source.tree);
	return error;
}

static int commit(const struct config *config, struct store_replacement *replacement,
		  struct error *ret_error)
{
	int error;

	/* A change of the members that was only proposed belongs to the old history. */
	(void)dynamic_config_store_next(config, NULL, NULL); /* removing it reports no error */
	error = store_replace_commit(replacement, ret_error);
	if (error)
		return error;
	data_dir_forget_bootstrap(config->data_dir);
	/* A version-2 in dataDir is older than the new data, and must not be taken over. */
	return takeover_note_restore(config, ret_error);
}

int restore_run(const struct config *config, const struct restore_request *request,
		struct restore_report *ret_report, struct error *ret_error)
{
	struct store_replacement replacement;
	int error = store_replace_begin(&replacement, config->data_dir, config->data_log_dir,
					ret_error);

	*ret_report = (struct restore_report){0};
	if (!error)
		error = takeover_fence_check(config, ret_error);
	if (!error)
		error = prepare(config, request, &replacement, ret_report, ret_error);
	if (!error)
		error = commit(config, &replacement, ret_error);
	ret_report->data_aside = replacement.data_aside;
	ret_report->log_aside = replacement.log_aside;
	replacement.data_aside = replacement.log_aside = NULL;
	store_replace_end(&replacement);
	return error;
}

void restore_report_release(struct restore_report *report)
{
	free(report->data_aside);
	free(report->log_aside);
	free(report->grants);
}
