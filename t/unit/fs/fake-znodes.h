#ifndef T_UNIT_FAKE_ZNODES_H
#define T_UNIT_FAKE_ZNODES_H

#include <stddef.h>

#include "src/base/bytes.h"
#include "src/zk/record.h"

struct fs;

/*
 * A server's znodes behind what the cache asks of the client: a question waits
 * until the test lets it be answered, and is answered with what is there then.
 * Each change is a txn with the next zxid; no events are sent, that is for the
 * test to do. All ACLs are open. The outputs of fs are drained around each reply.
 */
void fake_znodes_init(struct fs *fs);
void fake_znodes_release(void);

zxid_t fake_znodes_create(const char *path);
zxid_t fake_znodes_set(const char *path);
zxid_t fake_znodes_delete(const char *path);
/* What is changed between these is one txn. */
void fake_znodes_begin_multi(void);
void fake_znodes_end_multi(void);
struct zk_stat fake_znodes_stat(const char *path);
/* A restore brings the znodes and the last zxid of the backup back. */
void fake_znodes_back_up(void);
void fake_znodes_restore(void);

/* How many questions wait. A getACL counts as a part of the question after it. */
size_t fake_znodes_asked(void);
/* All of them are answered, and those that the answers lead to. */
void fake_znodes_answer_oldest(void);
void fake_znodes_answer_all(void);
/* All of them fail, because no server was found in time. */
void fake_znodes_time_out_all(void);
/* From now on the server knows src/zk/changed.h, and names this one path. */
void fake_znodes_name_as_changed(const char *path, zxid_t czxid);
/* From now on a connection that is lost had not reached that many of the last txns. */
void fake_znodes_lag(zxid_t txn_count);

#endif
