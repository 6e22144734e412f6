#include "replica/data/backup_tree.h"

#include "replica/data/import.h"
#include "replica/store/privacy.h"
#include "replica/store/store_backup.h"

/* The ephemerals need their sessions, or a server would never remove them. */
static void reopen_sessions(const struct backup_tree *backup)
{
	struct tree *tree = backup->tree;

	for (const struct tree_session *at = NULL; (at = tree_next_session(tree, at));)
		if (!at->open && znode_kind_of(at->id, true) == ZNODE_EPHEMERAL)
			tree_open_session(tree, at->id, backup->config->min_session_timeout_ms);
}

static int write_store(const char *directory, void *data, struct error *ret_error)
{
	struct backup_tree *backup = data;
	const struct store_epochs epochs = {
		.accepted_epoch = backup->accepted_epoch,
		.current_epoch = zxid_epoch(tree_zxid(backup->tree)),
		.standing = ZAB_COPY,
		.marks = bytes_of("", 0),
	};
	struct config config;
	struct import import;
	int error;

	config_init(&config);
	config.data_dir = config.data_log_dir = (char *)directory;
	error = import_open(&import, &config, ret_error);
	if (!error && (privacy_give_to_store(directory, backup->source->data) < 0 ||
		       privacy_give_to_store(directory, backup->source->log) < 0))
		error = error_of_file(ret_error, directory);
	if (!error)
		error = import_load(&import, ret_error);
	if (!error) {
		error = import_install_tree(&import, backup->tree, &epochs, ret_error);
		backup->tree = NULL;
	}
	import_close(&import);
	config.data_dir = config.data_log_dir = NULL;
	config_release(&config);
	return error;
}

int backup_tree_write(struct backup_tree *backup, const char *dir, size_t *ret_znode_count,
		      struct error *ret_error)
{
	reopen_sessions(backup);
	return store_backup_make(dir, tree_zxid(backup->tree), write_store, backup, ret_znode_count,
				 ret_error);
}
