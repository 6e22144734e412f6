/* The wanted tree is a local directory. Its names mean what they would mean on a mount. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/file_acl.h"
#include "src/cli/source.h"
#include "src/zk/name.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

struct files_source {
	struct plan_source source;
	const char *dir;
	bool deletes;
	struct local_user user;
	/* Of the last znode: */
	struct buf local_path, names;
	char *value;
	mode_t value_mode;
};

static const char *find_local_path(struct files_source *files, const struct plan_znode *znode)
{
	const char *below = znode->path + strlen(files->source.plan->znodes->path);
	char shown[NAME_SIZE_MAX + 1];

	buf_reset(&files->local_path);
	buf_append_text(&files->local_path, files->dir);
	for (size_t size; *below; below += size) {
		below += *below == '/';
		size = strcspn(below, "/");
		name_show(bytes_of(below, size), false, shown);
		buf_printf(&files->local_path, "/%s", shown);
	}
	buf_append(&files->local_path, "", 1);
	return (const char *)files->local_path.data;
}

/* ---- reading a file: each returns 0 or a negative errno ---- */

static int read_value(struct files_source *files, int dir_fd, const char *path,
		      struct bytes *ret_value)
{
	int fd = openat(dir_fd, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	struct stat status = {0};
	size_t size = 0;
	int error = fd < 0 || fstat(fd, &status) < 0 ? -errno : 0;

	/* The buffer has the size of the limit, which leaves space for a file that is growing. */
	if (!error)
		error = disk_read_rest(
			fd, (size_t)number_min(status.st_size + BUFSIZ, ZK_CLIENT_LEARNED_SIZE_MAX),
			&files->value, &size);
	if (fd >= 0)
		close(fd);
	files->value_mode = status.st_mode;
	if (!error)
		*ret_value = bytes_of(files->value, size);
	return error;
}

static int read_link(struct files_source *files, const char *path, struct bytes *ret_value)
{
	ssize_t size = readlink(path, files->value = mem_alloc(PATH_MAX), PATH_MAX);

	if (size < 0)
		return -errno;
	*ret_value = bytes_of(files->value, (size_t)size);
	return 0;
}

static int take_entry(struct files_source *files, struct plan_znode *znode, int dir_fd,
		      const char *shown)
{
	struct plan *plan = files->source.plan;
	struct create_mode mode;
	char *name = NULL, *path;
	enum name_meaning meaning = name_parse(shown, false, &name, &mode);
	int error = 0;

	path = zk_path_join(bytes_of_text(znode->path), bytes_of_text(name ? name : shown));
	if (name && !zk_path_is_system(bytes_of_text(path))) {
		jute_write_ustring(&files->names, bytes_of_text(name));
		znode->wanted.children.count++;
	} else if (meaning == NAME_DATA && !plan_is_excluded(plan, path)) {
		error = read_value(files, dir_fd, shown, &znode->wanted.data);
	} else if (!plan_is_excluded(plan, path)) {
		plan_object(plan, &(struct plan_znode){.path = path},
			    "this name is reserved; use --exclude");
	}
	free(name);
	free(path);
	return error;
}

static int read_dir(struct files_source *files, struct plan_znode *znode, const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	int error = 0;

	if (!dir)
		return -errno;
	while (!error && (errno = 0, entry = readdir(dir)))
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			error = take_entry(files, znode, dirfd(dir), entry->d_name);
	error = error ? error : -errno;
	closedir(dir);
	znode->wanted.children.encoded = buf_bytes(&files->names);
	return error;
}

static int read_file(struct files_source *files, struct plan_znode *znode, const char *path,
		     struct stat *ret_status)
{
	bool is_top = znode == files->source.plan->znodes;

	znode->wanted = (struct plan_side){.exists = true, .data = BYTES_NULL};
	if (fstatat(AT_FDCWD, path, ret_status, is_top ? 0 : AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	if (is_top || S_ISDIR(ret_status->st_mode))
		return read_dir(files, znode, path);
	if (S_ISLNK(ret_status->st_mode))
		return read_link(files, path, &znode->wanted.data);
	return S_ISREG(ret_status->st_mode) ? read_value(files, AT_FDCWD, path, &znode->wanted.data)
					    : -ENODEV;
}

/* ---- the znode of a file ---- */

/* Lock contenders do not make a file a directory. */
static bool has_real_child(const struct plan_side *side)
{
	struct bytes name;

	for (size_t at = 0; jute_strings_next(&side->children, &at, &name);)
		if (!name_is_contender(name))
			return true;
	return false;
}

/* Other clients give their directories a value, which is usually empty. */
static bool keeps_type(const struct plan *plan, const struct plan_znode *znode,
		       enum attrs_type type)
{
	const struct plan_side *now = &znode->now;
	const struct attrs stored = plan_attrs_of(now);

	if (has_real_child(now) || plan_type_of(now) == ATTRS_DIR)
		return type == ATTRS_DIR ||
		       (plan_type_of(now) == type && !(stored.has & ATTRS_TYPE));
	if (type != ATTRS_DIR || (stored.has & ATTRS_TYPE))
		return plan_type_of(now) == type;
	return znode == plan->znodes || (now->data.size == 0 && znode->wanted.children.count > 0);
}

static void describe(struct files_source *files, struct plan_znode *znode,
		     const struct stat *status)
{
	struct plan *plan = files->source.plan;
	struct plan_side *wanted = &znode->wanted;
	const struct plan_side *now = &znode->now;
	struct local_file file = file_acl_describe(&files->user, status);
	bool has_children = has_real_child(now), is_dir = file.attrs.type == ATTRS_DIR;

	if (is_dir && files->value && !(files->value_mode & S_IROTH) &&
	    !attrs_are_private(&file.attrs))
		plan_object(plan, znode,
			    "has a private .data, but a value has the mode of its directory");
	if (now->exists && keeps_type(plan, znode, file.attrs.type)) {
		wanted->stat = now->stat;
		if (bytes_is_null(wanted->data))
			wanted->data = now->data;
	}
	wanted->flags = now->flags;
	wanted->ttl_ms = now->ttl_ms;
	wanted->stat.data_length = (int32_t)bytes_size(wanted->data);
	znode->keeps_others = !files->deletes || !(is_dir || has_children);
	/* A mount takes a value without children for a file. */
	file.needs_type |= is_dir && !bytes_is_null(wanted->data) && wanted->children.count == 0 &&
			   !(has_children && znode->keeps_others);
	if (!is_dir && has_children && !files->deletes)
		plan_object(plan, znode, "is a file locally, so its children need --delete");
	file_acl_choose(plan, znode, &file);
}

/* An ephemeral belongs to its session. */
static void leave_ephemeral(struct plan *plan, struct plan_znode *znode)
{
	if (znode->wanted.exists && !bytes_equal(znode->wanted.data, znode->now.data))
		plan_warn(plan, znode, "is ephemeral, so it cannot be changed");
	znode->is_left = true;
}

static int take(struct plan_source *source, struct plan_znode *znode, struct reading *reading)
{
	struct files_source *files = (struct files_source *)source;
	const char *path = find_local_path(files, znode);
	struct stat status;
	int error = 0;

	if (znode->is_bystander) {
		znode->keeps_content = true;
		file_acl_follow(source->plan, znode);
		return SHELL_OK;
	}
	free(files->value);
	files->value = NULL;
	buf_reset(&files->names);
	if (znode->wanted.exists)
		error = read_file(files, znode, path, &status);
	if (error)
		return shell_fail(source->plan->shell, "%s: %s", path,
				  error == -ENODEV ? "is no file, directory or link; use --exclude"
						   : strerror(-error));
	if (znode->now.flags == ZK_EPHEMERAL)
		leave_ephemeral(source->plan, znode);
	else if (znode->wanted.exists)
		describe(files, znode, &status);
	return SHELL_OK;
}

static void release(struct plan_source *source)
{
	struct files_source *files = (struct files_source *)source;

	buf_release(&files->local_path);
	buf_release(&files->names);
	free(files->value);
	free(files);
}

struct plan_source *source_files_new(struct plan *plan, const char *dir, bool deletes)
{
	struct files_source *files = mem_alloc(sizeof(*files));

	*files = (struct files_source){.source = {.plan = plan, .take = take, .free = release},
				       .dir = dir,
				       .deletes = deletes};
	buf_init(&files->local_path, SIZE_MAX);
	buf_init(&files->names, SIZE_MAX);
	files->user = (struct local_user){geteuid(), getegid(), umask(0)};
	umask(files->user.umask);
	return &files->source;
}
