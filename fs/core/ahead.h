#ifndef FS_AHEAD_H
#define FS_AHEAD_H

#include <stddef.h>

#include "src/base/bytes.h"
#include "src/base/msec.h"

struct fs;
struct node;
struct znode;

/*
 * Read-ahead. It only fills the cache (fs/cache/znode.h), so it changes no answer.
 *
 * A walk is a series of directory listings without a long pause. When a program of the walk needs
 * something that is not cached, the mount asks for a window of the znodes that follow it in
 * depth-first order. Values are included while the program opens files. Each step of the program
 * earns credit for the window, so a program that stops early has caused few requests.
 *
 * Apart from walks, a lookup fetches the value too, as long as files are being opened.
 */
enum {
	AHEAD_WINDOW_MAX = 1024,          /* znodes */
	AHEAD_WINDOW_SIZE_MAX = 2 << 20,  /* bytes of their values */
	AHEAD_VALUE_SIZE_MAX = 256 << 10, /* a larger value is not read ahead */
};

/* All zeros is the beginning. It owns no memory: the cache frees its entries, used or not. */
struct ahead {
	msec_t began_ms; /* of the walk */
	msec_t stepped_ms;
	bool has_several_lists; /* the walk has opened more than one stream */
	unsigned credit;
	unsigned value_steps; /* for this many more steps, files are expected to be opened */
	unsigned lookup_dirs; /* in this many more directories, lookups are expected */
	size_t unused_size;   /* of values that lookups have fetched in vain */
	/* The window that is being filled: */
	struct znode *first; /* where it begins; in use. NULL: none */
	unsigned window;
	unsigned pass_count;
	unsigned asking_count;
};

/* A directory is being opened, and znode has its list. */
void ahead_opendir(struct fs *fs, const struct znode *znode);
/* A name in dir is being looked up, and is expected to exist. */
void ahead_lookup(struct fs *fs, const struct node *dir, struct bytes path);
/* A file is being opened, and its value is needed. */
void ahead_open(struct fs *fs, const struct node *node);

/* Whether the walk looks up the names that it lists, so that READDIRPLUS is worth its cost. */
bool ahead_expects_lookups(const struct fs *fs);
/* Whether the walk has listed a directory before this one, without looking up its files. */
bool ahead_expects_no_lookups(const struct fs *fs);

#endif
