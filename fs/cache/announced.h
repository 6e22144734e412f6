#ifndef FS_ANNOUNCED_H
#define FS_ANNOUNCED_H

#include "src/base/bytes.h"
#include "src/base/map.h"
#include "src/zk/jute.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

/*
 * Announced: what the watchers of a znode have been told of it, which is the
 * znode's identity (czxid), its version (mzxid), and the names of its children.
 * Where no event tells what was changed, a newer answer of the server is
 * compared with this, and each difference is told.
 */
struct announced {
	zxid_t czxid;
	zxid_t mzxid; /* 0: of an own change; not known yet */
	bool has_names;
	bool names_armed; /* see change_one_shot.c */
	struct map names;
	unsigned round;
};

struct announced *announced_new(const struct zk_stat *stat);
void announced_free(struct announced *announced); /* NULL is fine */
/* An estimate of its memory, which takes all names to be short; 0 for NULL. */
size_t announced_cost(const struct announced *announced);

/* Add or remove a name that has been told. Idempotent; nothing happens before the first list. */
void announced_add(struct announced *announced, struct bytes name);
void announced_remove(struct announced *announced, struct bytes name);
bool announced_has(const struct announced *announced, struct bytes name);

/*
 * Compare with the list that the server has now. The first list is taken as it
 * is. After that, tell is called for each name that is gone, then for each new
 * one; where it returns false, the name is left as it was and differs again in
 * the next comparison. tell may add and remove names.
 */
typedef bool (*announced_tell_fn)(void *data, struct bytes name, bool is_there);
void announced_compare(struct announced *announced, const struct jute_strings *now,
		       announced_tell_fn tell, void *data);

#endif
