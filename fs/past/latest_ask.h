#ifndef FS_LATEST_ASK_H
#define FS_LATEST_ASK_H

#include "fs/past/past.h"

/*
 * Where .zkfs/stale gets a znode from. It never uses the cache of the present.
 *
 *  1. The mount's session answers, after a sync.
 *  2. While a node reaches no quorum (fs/session/stale.h), its own server answers instead. That
 *     takes a standby session which serves nothing else, so no other path shows old data.
 *  3. Any other mount with the option stale uses the standby session of that option.
 */
struct latest_source;

/* The parts belong to one znode, and it had these attributes when they were read. */
struct latest_answer {
	struct zk_stat stat;
	struct attrs attrs;
	struct value *value; /* or NULL, for the reason in value_error */
	struct value *names; /* the encoded children; the same, or they were not needed */
	int value_error;
	int names_error;
};

struct latest_source *latest_source_new(struct fs *fs);
/* Call it after the mount's client is gone. The questions that wait fail. */
void latest_source_free(struct latest_source *source);

/* The mount is a node, and this is its own server. The list is borrowed. */
void latest_source_set_own(struct latest_source *source, const struct zk_servers *server,
			   const struct client_options *options);
/* fs->outage.is_cut_off has changed. The questions that wait go to the other session. */
void latest_source_switch(struct latest_source *source);

/*
 * then runs once, maybe before this returns: with 0 and the answer, or with an errno. The answer
 * also has the names if the znode's type depends on them.
 */
typedef void (*latest_then_fn)(void *data, int error, const struct latest_answer *answer);
void latest_ask(struct latest_source *source, const char *path, bool wants_names,
		latest_then_fn then, void *data);

#endif
