#include "replica/apache/apache_source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/apache/apache_data.h"
#include "src/base/mem.h"

static int64_t greater(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

static int load_file(const char *path, bool extended_types, struct apache_source *ret_source,
		     struct store_refusal *ret_refusal)
{
	struct apache_base base;
	int error = apache_data_load_snapshot(path, extended_types, &base, ret_refusal);

	if (error)
		return error;
	tree_set_zxid(base.tree, greater(base.zxid, base.committed_zxid));
	*ret_source = (struct apache_source){.tree = base.tree};
	return 0;
}

static int load_history(const struct apache_data *data, bool extended_types,
			struct apache_source *ret_source, struct store_refusal *ret_refusal)
{
	struct apache_base base;
	struct apache_end end;
	int error;

	if (!apache_data_is_there(data))
		return store_refuse(ret_refusal, -ENOENT, "%s has no snapshot and no log",
				    data->snapshot_dir);
	error = apache_data_find_end(data, &end, ret_refusal);
	if (!error)
		error = apache_data_load_tree(data, extended_types, &base, ret_refusal);
	if (error)
		return error;
	error = apache_data_apply_logs(data, &base, ret_refusal);
	if (error) {
		tree_free(base.tree);
		return error;
	}
	*ret_source = (struct apache_source){.tree = base.tree, .epoch = end.accepted_epoch};
	return 0;
}

static int load_folder(const char *path, bool extended_types, struct apache_source *ret_source,
		       struct store_refusal *ret_refusal)
{
	char *inner = mem_printf("%s/version-2", path);
	struct stat status;
	const char *dir = lstat(inner, &status) == 0 ? inner : path;
	struct apache_data data;
	int error = apache_data_open_folder(&data, dir, ret_refusal);

	if (!error)
		error = load_history(&data, extended_types, ret_source, ret_refusal);
	apache_data_release(&data);
	free(inner);
	return error;
}

int apache_source_load(const char *path, bool extended_types, struct apache_source *ret_source,
		       struct store_refusal *ret_refusal)
{
	struct apache_source source = {0};
	struct stat status;
	int error = stat(path, &status) < 0 ? -errno : 0;

	if (error)
		return store_refuse(ret_refusal, error, "%s can't be read: %s", path,
				    strerror(-error));
	error = S_ISDIR(status.st_mode) ? load_folder(path, extended_types, &source, ret_refusal)
					: load_file(path, extended_types, &source, ret_refusal);
	if (error)
		return error;
	tree_set_zxid(source.tree, tree_highest_zxid(source.tree));
	source.epoch = greater(source.epoch, zxid_epoch(tree_zxid(source.tree)));
	*ret_source = source;
	return 0;
}
