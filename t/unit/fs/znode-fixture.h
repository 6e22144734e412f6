#ifndef T_UNIT_FS_ZNODE_FIXTURE_H
#define T_UNIT_FS_ZNODE_FIXTURE_H

#include "fs/cache/znode.h"
#include "fs/core/fs.h"
#include "t/unit/lib/cmocka.h"

/*
 * A mount's cache of znodes, with a client whose requests wait until the test answers them. The
 * fixture answers each getACL itself, and does not count it.
 */

struct asked {
	struct list link;
	int32_t opcode;
	char *path;
	zk_client_on_reply *on_reply;
	void *data;
	uint64_t id;
};

struct answer {
	int count;
	int32_t code;
	int error;
	unsigned known;
	struct zk_stat stat;
	char text[64]; /* of the value */
	bool is_dir;
};

extern struct list asked;
extern uint64_t id_last, abandoned_id;
extern int refusal;
extern msec_t now_ms, last_heard_ms;
extern zxid_t last_zxid;
extern struct fs_options options;
extern struct fs fs;

struct answer get(const char *path, unsigned want);
void ask(struct answer *answer, const char *path, unsigned want);
void ask_shown(struct answer *answer, const char *path);
size_t asked_count(void);
/* The oldest question must be this one; it is answered with body. */
void reply(int32_t opcode, const char *path, enum zk_outcome outcome, int32_t code,
	   const struct buf *body);
struct zk_stat stat_of(zxid_t mzxid, int32_t length, int32_t children);
void reply_error(int32_t opcode, const char *path, int32_t code);
void reply_exists(const char *path, struct zk_stat stat);
void reply_with_data(const char *path, struct bytes data, zxid_t mzxid, int32_t children);
/* names: separated by spaces */
void reply_with_children(const char *path, const char *names, int32_t length);
int set_up(void **state);
int tear_down(void **state);

#endif
