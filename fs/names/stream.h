#ifndef FS_STREAM_H
#define FS_STREAM_H

#include "fs/core/fs.h"

/* An open directory, and its snapshot of the names. fs/names/dir.h answers requests from it. */

enum entry_state { ENTRY_UNKNOWN, ENTRY_ASKED, ENTRY_KNOWN, ENTRY_GONE };

struct entry {
	char *name;    /* as shown; of a znode as it is, for there may be many */
	bool is_znode; /* else type and inode are known from the beginning */
	enum entry_state state;
	mode_t type;
	uint64_t ino;
};

struct stream {
	struct list link; /* in fs->names.streams */
	struct fs *fs;
	struct node *dir;
	struct entry *entries;
	size_t count;
	size_t capacity;
	size_t size;  /* as counted in fs->budget */
	size_t asked; /* the entries before this one are asked for, or known */
	size_t asking;
	unsigned generation; /* of the snapshot */
	int error;           /* of a question, until a READDIR reports it */
	struct zk_stat stat; /* of the directory that was listed */
	bool has_unborn;     /* the snapshot has files that the Stat does not show */
	bool is_checked;     /* it is still there, though entries have gone */
	bool is_checking;
	bool has_moved; /* perhaps: entries are listed although their paths are gone */
	bool was_read;
	bool is_listing; /* counted in dir->lister_count */
	bool released;
	bool answering;
	struct list readers;
};

struct stream *stream_new(struct fs *fs, struct node *dir);
/* The kernel has closed it. It is freed once no reader and no question is left. */
void stream_release(struct stream *stream);
void stream_free_if_unused(struct stream *stream);
void stream_free(struct stream *stream);

/* Say whether more will be read. fs/events/inject.c waits for those who list a directory. */
void stream_set_listing(struct stream *stream, bool is_listing);

/* Replace the snapshot by the children of a znode. Returns 0 or ENOMEM. */
int stream_take_znode(struct stream *stream, const struct znode *znode);
/* The same for .zkfs and for a mode directory. */
int stream_take_virtual(struct stream *stream);
bool stream_is_up_to_date(const struct stream *stream, const struct zk_stat *stat);

/* Return an entry's current path: the directory may have been renamed through this mount. */
char *stream_path_of(const struct stream *stream, struct bytes name);

#endif
