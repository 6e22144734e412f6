#include "replica/apache/apache_source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/apache/apache_data.h"
#include "src/base/mem.h"
#include "src/base/number.h"

/* The base's tree becomes the source's, or is freed. */
static int finish(const struct apache_data *data, struct apache_base *base, int64_t epoch,
		  struct apache_source *ret_source, struct error *ret_error)
{
	int error = apache_data_apply_logs(data, base, NULL, NULL, ret_error);

	if (!error)
		error = apache_base_raise_zxid(base, ret_error);
	if (error) {
		tree_free(base->tree);
		return error;
	}
	*ret_source = (struct apache_source){
		.tree = base->tree,
		.epoch = number_max(epoch, zxid_epoch(tree_zxid(base->tree))),
		.contradicts_digest = base->comparison == APACHE_DIGEST_DIFFERS,
		.has_partial_end = base->has_partial_end,
	};
	return 0;
}

static int load_file(const char *path, bool extended_types, struct apache_source *ret_source,
		     struct error *ret_error)
{
	static const struct apache_data no_logs = {0};
	struct apache_base base;
	int error = apache_data_load_snapshot(path, extended_types, &base, ret_error);

	return error ? error : finish(&no_logs, &base, 0, ret_source, ret_error);
}

static int load_history(const struct apache_data *data, bool extended_types,
			struct apache_source *ret_source, struct error *ret_error)
{
	struct apache_base base;
	struct apache_end end;
	int error;

	if (!apache_data_is_there(data))
		return error_set(ret_error, -ENOENT, "%s has no snapshot and no log",
				 data->snapshot_dir);
	error = apache_data_require_log(data, ret_error);
	if (!error)
		error = apache_data_find_end(data, &end, ret_error);
	if (!error)
		error = apache_data_load_tree(data, extended_types, &base, ret_error);
	return error ? error : finish(data, &base, end.accepted_epoch, ret_source, ret_error);
}

static int load_folder(const char *path, const char *log_path, bool extended_types,
		       struct apache_source *ret_source, struct error *ret_error)
{
	char *inner = mem_printf("%s/version-2", path);
	struct stat status;
	struct apache_data data;
	int error = lstat(inner, &status) == 0
			    ? apache_data_open(&data, path, log_path, ret_error)
			    : apache_data_open_folder(&data, path, log_path, ret_error);

	if (!error)
		error = load_history(&data, extended_types, ret_source, ret_error);
	apache_data_release(&data);
	free(inner);
	return error;
}

int apache_source_load(const char *path, const char *log_path, bool extended_types,
		       struct apache_source *ret_source, struct error *ret_error)
{
	struct stat status;
	int error = stat(path, &status) < 0 ? -errno : 0;

	if (error)
		return error_set(ret_error, error, "%s can't be read: %s", path, strerror(-error));
	return S_ISDIR(status.st_mode)
		       ? load_folder(path, log_path, extended_types, ret_source, ret_error)
		       : load_file(path, extended_types, ret_source, ret_error);
}
