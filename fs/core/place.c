#include "fs/core/place.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/fs.h"
#include "fs/inode/zkfs_dir.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

struct search {
	struct fs *fs;
	char *dir_path;
	char *shown;
	bool in_root;
	place_then_fn then;
	void *data;
};

void place_shown_name(const struct fs *fs, struct bytes path, char ret_shown[])
{
	name_show(zk_path_name(path), fs_is_root(fs, zk_path_parent(path)), ret_shown);
}

void place_append_path(const struct fs *fs, const char *path, struct buf *text)
{
	size_t root_size = strcmp(fs->root_path, "/") == 0 ? 0 : strlen(fs->root_path);
	const char *at = path + root_size;

	ASSERT(strlen(path) >= root_size);
	for (bool first = true; *at; first = false) {
		char shown[NAME_SIZE_MAX + 1];
		size_t size;

		at += *at == '/';
		size = strcspn(at, "/");
		if (size == 0)
			break;
		name_show(bytes_of(at, size), first, shown);
		buf_printf(text, "%s%s", first ? "" : "/", shown);
		at += size;
	}
}

char *place_shown_path(const struct fs *fs, const struct node *dir)
{
	struct buf text;
	char *result;

	buf_init(&text, 4 * (NAME_SIZE_MAX + 1) * 4096UL);
	place_append_path(fs, dir->path, &text);
	if (dir->kind == NODE_ZKFS)
		buf_append_text(&text, ".zkfs");
	if (dir->kind == NODE_MODE) {
		char mode[64];

		name_mode_format(&dir->mode, mode);
		buf_printf(&text, "%s%s", text.size ? "/" : "", mode);
	}
	result = mem_dup(buf_bytes(&text).data, text.size);
	buf_release(&text);
	return result;
}

static char *find_shown(const struct search *search, const struct znode *znode)
{
	char shown[NAME_SIZE_MAX + 1];
	struct bytes name;

	for (size_t at = 0; jute_strings_next(&znode->children, &at, &name);) {
		/* Only a name that is longer than its shown form, or odd, ends in a digest. */
		name_show(name, search->in_root, shown);
		if (strcmp(shown, search->shown) == 0)
			return zk_path_join(bytes_of_text(search->dir_path), name);
	}
	return NULL;
}

static void on_list(void *data, int32_t code, int error, struct znode *znode)
{
	struct search *search = data;
	struct place place = {.kind = PLACE_ZNODE};

	if (!error) {
		place.path = find_shown(search, znode);
		if (!place.path)
			error = EINVAL;
	}
	search->then(search->data, error, error ? NULL : &place);
	free(place.path);
	free(search->dir_path);
	free(search->shown);
	free(search);
}

static void search_list(struct fs *fs, struct node *dir, const char *shown, place_then_fn then,
			void *data)
{
	struct search *search = mem_alloc(sizeof(*search));

	*search = (struct search){
		.fs = fs,
		.dir_path = mem_strdup(dir->path),
		.shown = mem_strdup(shown),
		.in_root = fs_is_root(fs, bytes_of_text(dir->path)),
		.then = then,
		.data = data,
	};
	znode_get(fs, bytes_of_text(dir->path), ZNODE_CHILDREN, on_list, search);
}

static int place_in_zkfs(const struct fs *fs, const char *shown, struct place *ret_place)
{
	const struct zkfs_entry *entry = zkfs_entry_of_name(shown);

	if (!entry)
		return ENOENT;
	*ret_place = (struct place){.kind = PLACE_IN_ZKFS, .node_kind = entry->kind};
	return 0;
}

static int place_of_mode(const struct node *dir, const struct create_mode *mode,
			 struct place *ret_place)
{
	ret_place->kind = PLACE_MODE;
	ret_place->mode = *mode;
	if (dir->kind == NODE_MODE && !name_mode_compose(&dir->mode, mode, &ret_place->mode))
		return ENOENT;
	ret_place->path = mem_strdup(dir->path);
	return 0;
}

static int place_of_name(const struct node *dir, enum name_meaning meaning, const char *name,
			 const struct create_mode *mode, struct place *ret_place)
{
	switch (meaning) {
	case NAME_ZNODE:
		ret_place->kind = PLACE_ZNODE;
		ret_place->path = zk_path_join(bytes_of_text(dir->path), bytes_of_text(name));
		ret_place->has_mode = dir->kind == NODE_MODE;
		ret_place->mode = dir->mode;
		return 0;
	case NAME_MODE:
		return place_of_mode(dir, mode, ret_place);
	case NAME_DATA:
		if (dir->kind == NODE_MODE)
			return ENOENT;
		ret_place->kind = PLACE_DATA;
		ret_place->path = mem_strdup(dir->path);
		return 0;
	case NAME_ZKFS:
		if (dir->kind == NODE_MODE)
			return ENOENT;
		ret_place->kind = PLACE_ZKFS;
		return 0;
	case NAME_DIGEST: /* in a mode directory nothing is listed */
		return dir->kind == NODE_DIR ? EAGAIN : EINVAL;
	case NAME_INVALID:
		break;
	}
	return EINVAL;
}

int place_parse(const struct fs *fs, const struct node *dir, const char *shown,
		struct place *ret_place)
{
	struct create_mode mode = {0};
	enum name_meaning meaning;
	char *name = NULL;
	int error;

	*ret_place = (struct place){.kind = PLACE_ZNODE};
	if (dir->kind == NODE_ZKFS)
		return place_in_zkfs(fs, shown, ret_place);
	if (dir->kind == NODE_MODE && name_is_tether(&dir->mode, shown)) {
		ret_place->kind = PLACE_MODE;
		ret_place->mode = (struct create_mode){.ephemeral = true, .tethered = true};
		ret_place->path = mem_strdup(dir->path);
		return 0;
	}
	meaning = name_parse(shown, fs_is_root(fs, bytes_of_text(dir->path)), &name, &mode);
	error = place_of_name(dir, meaning, name, &mode, ret_place);
	free(name);
	return error;
}

void place_find(struct fs *fs, struct node *dir, const char *shown, place_then_fn then, void *data)
{
	struct place place = {.path = NULL};
	int error;

	if (strlen(shown) > NAME_SIZE_MAX)
		error = ENAMETOOLONG;
	else if (!dir->attached)
		error = ESTALE; /* the kernel looks its path up anew, once */
	else
		error = place_parse(fs, dir, shown, &place);
	if (error == EAGAIN) {
		search_list(fs, dir, shown, then, data);
		return;
	}
	then(data, error, error ? NULL : &place);
	free(place.path);
}
