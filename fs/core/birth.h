#ifndef FS_BIRTH_H
#define FS_BIRTH_H

#include "fs/core/fs.h"

/*
 * What a new znode is created with besides its value: its permissions and, with the option posix,
 * its attributes. The permissions are those of the option acl, or with posix and without that
 * option those of the directory.
 */
struct birth {
	struct attrs attrs;
	struct zk_acls acls;
	struct buf memory;
	bool is_inherited;
	bool is_default;    /* neither a mode directory nor a predecessor has changed anything */
	bool is_ephemeral;  /* a file is ephemeral even outside of .ephemeral */
	bool is_unwritable; /* a predecessor's ACL forbids this session to write after the create */
	/* While birth_refresh waits: */
	struct fs *fs;
	char *dir_path;
	uint64_t id;
	void (*then)(void *data, int error);
	void *data;
};

/* Whether new znodes get the permissions of their directory. */
bool birth_inherits(const struct fs_options *options);

/* With the option acl, and without attributes. */
void birth_init(struct birth *birth, const struct fs_options *options);
void birth_release(struct birth *birth); /* a zeroed one is fine */
/* ret_birth takes over what birth has. */
void birth_move(struct birth *birth, struct birth *ret_birth);

/*
 * The option posix: the caller creates something of that mode, with its S_IFMT bits, in dir. 0, or
 * EACCES if the ACL of dir can't be inherited because the server hides it.
 */
int birth_in_dir(struct birth *birth, const struct fs *fs, const struct znode *dir,
		 const struct viewer *caller, mode_t mode);

/*
 * Inherit the ACL again, from the server, right before the create of path: no watch reports a
 * setACL, so the cached one may be outdated. then gets 0 or an errno. If nothing is inherited, this
 * is root_guard (fs/core/root.h). birth must stay in place until then.
 */
void birth_refresh(struct birth *birth, struct fs *fs, struct bytes path,
		   void (*then)(void *data, int error), void *data);

/* The create has just been submitted. Fill the cache in the same round trip. */
void birth_after_create(const struct birth *birth, struct fs *fs, struct bytes path,
			bool is_sequential);

/* Use the permissions of acls in place of the default ones. */
void birth_set_acls(struct birth *birth, const struct zk_acls *acls, bool is_unwritable);

/* What an ACL permits this session. Only the server knows its identities other than digests. */
struct own_perms {
	int32_t certain;
	int32_t possible;
};
struct own_perms birth_own_perms(const struct fs_options *options, const struct zk_acls *acls);

/*
 * Return the entries of an ACL from the server that this mount can give to a new znode. The result
 * points into memory, which is emptied first.
 */
struct zk_acls birth_copy_acls(const struct fs_options *options, const struct zk_acls *acls,
			       struct buf *memory);

/* The caller has created the file of that node, which has its czxid now. */
void birth_note_creator(const struct birth *birth, struct node *node, const struct viewer *caller);

/* Put these attributes into birth->acls. */
void birth_set_attrs(struct birth *birth, const struct attrs *attrs);

/* The ACL that mv(1) would give its copy at path; an open one where the cache can't tell. */
struct zk_acls birth_acls_of_copy(const struct fs *fs, struct bytes path,
				  const struct zk_acls *of_option);

#endif
