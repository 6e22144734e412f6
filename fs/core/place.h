#ifndef FS_PLACE_H
#define FS_PLACE_H

#include "fs/inode/node.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"

struct fs;

/* Places: what a shown name in a directory stands for, whether or not it is there. */
enum place_kind {
	PLACE_ZNODE, /* path; in a mode directory, mode says how to create it */
	PLACE_DATA,  /* .data of the directory path */
	PLACE_MODE,  /* a mode directory of the directory path */
	PLACE_ZKFS,
	PLACE_IN_ZKFS, /* node_kind */
};

struct place {
	enum place_kind kind;
	char *path; /* the znode's; NULL below .zkfs, and for it */
	enum node_kind node_kind;
	bool has_mode;
	struct create_mode mode; /* PLACE_MODE, and PLACE_ZNODE with has_mode */
};

/*
 * Find the place of a shown name. then gets 0 and the place, valid until then
 * returns; or
 *
 *	ENOENT        no such thing can be here, now
 *	EINVAL        the same, and nothing of this name can ever be created
 *	ENAMETOOLONG  longer than any shown name
 *	ESTALE        dir itself is detached
 *
 * then runs at once, unless the name is the shown form of an overlong one: the
 * directory's list is asked for then.
 */
typedef void (*place_then_fn)(void *data, int error, const struct place *place);
void place_find(struct fs *fs, struct node *dir, const char *shown, place_then_fn then, void *data);

/*
 * The same without asking the server, for a name in an attached dir: 0, or an errno
 * as above, or EAGAIN where the list is needed. The caller frees the path.
 */
int place_parse(const struct fs *fs, const struct node *dir, const char *shown,
		struct place *ret_place);

/* The shown name of a znode in its directory. */
void place_shown_name(const struct fs *fs, struct bytes path, char ret_shown[]);

/* Append the path of a znode, relative to the root, in shown names. */
void place_append_path(const struct fs *fs, const char *path, struct buf *text);

/* The same path for a directory of any kind. The caller frees it. */
char *place_shown_path(const struct fs *fs, const struct node *dir);

#endif
