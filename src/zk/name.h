#ifndef ZK_NAME_H
#define ZK_NAME_H

#include "src/base/bytes.h"
#include "src/zk/zxid.h"

/*
 * Shown names: how the name of a znode is shown, and what a shown name means.
 *
 * Names are shown as they are, but for those that mean something else here:
 * ".data", the create modes, ".", "..", and ".zkfs" in the root have their dot
 * shown as "%2E", and a name that looks like such an escape gets "25" behind its
 * '%'. Other percent signs stay: "50%25" is the name "50%25".
 *
 * What ZooKeeper takes in no name is stored in another form (src/zk/stored_name.h).
 *
 * A name that no file can have, or whose shown form is longer than 255 bytes, is
 * shown as its first bytes, cut at a character, then "%~" and the 40 hex digits
 * of the SHA-1 of the whole name. Such a name is found by comparing with the
 * names in the list of its directory.
 */
enum { NAME_SIZE_MAX = 255 };

/* The shown form of a znode name, '\0' terminated. */
void name_show(struct bytes name, bool in_root, char ret_shown[NAME_SIZE_MAX + 1]);

/* How a name below a mode directory is created; all false for plain names. */
struct create_mode {
	bool ephemeral;
	bool sequential;
	bool container;
	bool tethered;  /* ".ttl=0" below ".ephemeral": fs/file/tether.h */
	int64_t ttl_ms; /* 0: none */
};

enum name_meaning {
	NAME_ZNODE,   /* ret_name is the znode's name, owned by the caller */
	NAME_DIGEST,  /* the shown form with a SHA-1: search the directory's list for it */
	NAME_DATA,    /* ".data" */
	NAME_MODE,    /* ".ephemeral", ".sequential", ".container", ".ttl=N" */
	NAME_ZKFS,    /* ".zkfs", in the root */
	NAME_INVALID, /* no znode can have it: ENOENT to look up, EINVAL to create */
};
enum name_meaning name_parse(const char *shown, bool in_root, char **ret_name,
			     struct create_mode *ret_mode);

/* Compose ".ephemeral/.sequential" and the like; false where two exclude each other or repeat. */
bool name_mode_compose(const struct create_mode *outer, const struct create_mode *inner,
		       struct create_mode *ret_mode);
/* Whether the name is ".ttl=0" directly below ".ephemeral". Anywhere else it is NAME_INVALID. */
bool name_is_tether(const struct create_mode *outer, const char *shown);
/* The enum zk_create_flags of a mode. */
int32_t name_mode_flags(const struct create_mode *mode);
/* Whether a znode of that mode is ephemeral, is a container or has a TTL. */
static inline bool name_mode_has_lifetime(const struct create_mode *mode)
{
	return mode->ephemeral || mode->container || mode->ttl_ms != 0;
}
/* ".ephemeral/.sequential", for messages and keys. */
void name_mode_format(const struct create_mode *mode, char ret_text[64]);

/*
 * Whether it is a lock contender. These are the names of kazoo and the mount, and of Curator:
 *
 *	exclusive                          shared
 *	<32 hex>__lock__0000000003         <32 hex>__rlock__0000000003
 *	_c_<UUID>-lock-0000000003
 *	_c_<UUID>-__WRIT__0000000003       _c_<UUID>-__READ__0000000003
 *
 * Curator sorts all children as text: its own by their numbers, and others by their whole names.
 * So the 32 digits of a mount's contender are its place in that order (fs/lock/contender.h):
 *
 *	new       000000000000 | random:20                before all of Curator's but number 0
 *	placed    its own number:10 | ffffff | token:16   where its number belongs
 */
enum { CONTENDER_ID_SIZE = 32, CONTENDER_RANDOM_SIZE = 10 };

struct contender_name {
	bool exclusive;
	bool is_curators;
	int32_t number;
	zxid_t token; /* of a placed one: the czxid of the znode that it has replaced; else 0 */
};
bool name_parse_contender(struct bytes name, struct contender_name *ret_parsed);
bool name_is_contender(struct bytes name);
void name_new_contender_id(const uint8_t random[CONTENDER_RANDOM_SIZE],
			   char ret_id[CONTENDER_ID_SIZE + 1]);
/* The placed name of a mount's contender. The caller frees it. */
char *name_place_contender(struct bytes name, zxid_t token);

#endif
