#ifndef FS_BIRTH_H
#define FS_BIRTH_H

#include "fs/core/fs.h"

/*
 * What a new znode is created with besides its value: its attributes, and the ACL of the option acl
 * or else of its directory.
 *
 * A mode that only comes from the umask 022 or 002 was chosen by nobody, and is not stored if the
 * mount shows no more without it. The kernel leaves the umask to the mount, so that `mkdir -m 775`
 * can be told from that.
 *
 * No watch reports a setACL, so the cached ACL of the directory may be outdated. Where the server
 * can, it checks the directory's aversion with the create. Otherwise the ACL is read again first.
 */
struct birth {
	struct fs *fs;
	struct attrs attrs;
	struct zk_acls acls; /* with the attributes, and narrowed as they say */
	struct buf memory;
	mode_t asked_mode; /* before the umask */
	bool is_inside;    /* of a private directory: fs/modes/privacy.h */
	bool is_dir_narrowed;
	bool is_dir_hidden; /* the session may not read its ACL */
	bool is_successor;  /* it has the ACL of a predecessor */
	bool keeps_acl;     /* and is as private as that was, so the narrowing stays as it is */
	bool is_inherited;
	zxid_t dir_czxid; /* this and the next: as the cache had them */
	int32_t dir_aversion;
	bool is_checked;    /* the server is to compare those */
	bool must_read;     /* that has failed */
	bool is_default;    /* neither a mode directory nor a predecessor has changed anything */
	bool is_ephemeral;  /* a file is ephemeral even outside of .ephemeral */
	bool awaits_commit; /* even with O_EXCL, as if the ACL forbids writing after the create */
	/* While birth_refresh waits: */
	char *dir_path;
	uint64_t id;
	void (*then)(void *data, int error);
	void *data;
};

/* With the option acl, and without attributes. */
void birth_init(struct birth *birth, struct fs *fs);
void birth_release(struct birth *birth); /* a zeroed one is fine */
/* ret_birth takes over what birth has. */
void birth_move(struct birth *birth, struct birth *ret_birth);

/*
 * The caller creates something in dir. The mode has its S_IFMT bits, and the umask is not applied
 * yet. 0, or EACCES if the ACL of dir can't be inherited because the server hides it.
 */
int birth_in_dir(struct birth *birth, const struct znode *dir, const struct viewer *caller,
		 mode_t mode);

/* Change the attributes, as chmod, chown and utimensat do. */
void birth_change(struct birth *birth, const struct attrs *change);

/*
 * Succeed a file that had the ACL acls and the attributes old. With keeps_mode, the umask is
 * ignored, and the mode permits no more than the old one.
 */
void birth_succeed(struct birth *birth, const struct zk_acls *acls, const struct attrs *old,
		   bool keeps_mode);

/*
 * Read the directory's ACL again. then gets 0 or an errno. If nothing depends on it, this is
 * root_guard (fs/cache/root.h). birth must stay in place until then.
 */
void birth_refresh(struct birth *birth, struct bytes path, void (*then)(void *data, int error),
		   void *data);

/* The steps of a create. The first is birth_refresh, unless the server can check the ACL. */
void birth_prepare(struct birth *birth, struct bytes path, size_t value_size,
		   void (*then)(void *data, int error), void *data);
void birth_build(const struct birth *birth, struct zk_request *ret_request, struct bytes path,
		 struct bytes value, int32_t flags, int64_t ttl_ms);
/* The create has just been submitted. Fill the cache in the same round trip. */
void birth_after_create(const struct birth *birth, struct bytes path, bool is_sequential);
/* True: the create had no effect because of the check, and must be prepared again. */
bool birth_is_outdated(struct birth *birth, const struct zk_reply *reply);

/* The caller has created the znode of that node, which has its czxid now. */
void birth_note_creator(const struct birth *birth, struct node *node, const struct viewer *caller);

/* The ACL that mv(1) would give its copy at path; an open one where the cache can't tell. */
struct zk_acls birth_acls_of_copy(const struct fs *fs, struct bytes path,
				  const struct zk_acls *of_option);

#endif
