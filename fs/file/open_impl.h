#ifndef FS_OPEN_IMPL_H
#define FS_OPEN_IMPL_H

#include "fs/file/handle.h"

enum { OPENING_TRIES_MAX = 100 };

/* An open, create or mknod that has not been answered yet. */
struct opening {
	struct fs *fs;
	struct request *request; /* held */
	struct node *node;       /* held; NULL while it is being created */
	struct node *runs;       /* held: the inode that execve(2) opens; or NULL */
	file_then_fn then;       /* of open_existing; its data is the opening */
	struct join *join;
	struct value *value;
	struct zk_stat stat; /* of the version that is opened; zeros if there is none */
	uint64_t ino;        /* of the inode that the kernel opens; 0: it is that of node */
	pid_t thread;
	enum retry retry;
	int flags;
	struct caller_credentials *credentials; /* for a file that the kernel has not checked */
	bool is_confirmed; /* the ensemble has just said that the znode belongs to this mount */
	/* Of a create: */
	struct node *dir; /* held; NULL: an open without O_CREAT */
	char *shown;
	char *path;
	struct create_mode mode;
	struct birth birth;
	bool is_data;
	bool is_mknod;
	enum handle_origin origin;
	int tries;                /* to open what has replaced the file */
	struct fuse_file_info fi; /* a copy, as the answer comes after the handler has returned */
};

/* ---- open.c ---- */

struct opening *opening_new(struct request *request, struct node *node,
			    const struct fuse_file_info *fi);
void opening_free(struct opening *opening);
/* Replaces the value, and takes over the reference to the new one, which may be NULL. */
void opening_set_value(struct opening *opening, struct value *value);
bool opening_is_writing(const struct opening *opening);

/* Each function from here on answers the request and frees the opening, now or later. */
void opening_refuse(struct opening *opening, int error);
void opening_answer(struct opening *opening, int flags);
void opening_ask_for_retry(struct opening *opening);
/* Unless the file opens without the server, this leaves the answer to opening->then. */
void open_existing(struct opening *opening);

#endif
