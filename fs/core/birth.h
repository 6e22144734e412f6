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
	zxid_t dir_czxid; /* with dir_aversion: the ACL that was inherited */
	int32_t dir_aversion;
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
 * Whether the server must be asked for the directory's ACL before a value is created in it. A
 * repair (fs/core/repair.h) would leave a secret readable for a round trip, so a mount with
 * credentials asks, unless the lookup of the name has done so.
 */
bool birth_must_ask(const struct fs *fs, const struct znode *dir, bool is_sequential);

/* Call the first right before the create is submitted, and the second right after. */
void birth_before_create(const struct birth *birth, struct fs *fs, struct bytes path);
void birth_after_create(const struct birth *birth, struct fs *fs, struct bytes path,
			bool is_sequential);
/*
 * The create has succeeded. If the directory had another ACL by then, the znode gets that one.
 * then gets 0, usually at once; or EIO, which has been logged.
 */
void birth_confirm(const struct birth *birth, struct fs *fs, struct bytes path,
		   void (*then)(void *data, int error), void *data);

/* Put these attributes into birth->acls. */
void birth_set_attrs(struct birth *birth, const struct attrs *attrs);

/* The ACL that mv(1) would give its copy at path; an open one where the cache can't tell. */
struct zk_acls birth_acls_of_copy(const struct fs *fs, struct bytes path,
				  const struct zk_acls *of_option);

#endif
