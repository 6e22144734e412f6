#ifndef T_UNIT_FS_COMMIT_FIXTURE_H
#define T_UNIT_FS_COMMIT_FIXTURE_H

#include "fs/file/commit.h"
#include "fs/file/handle.h"
#include "fs/file/outage.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"

/*
 * Commits of one file, /f, against a server that the test plays. The fixture records each request,
 * and the test answers it. The fixture replaces the client, fs/core/fetch.h, the nodes and the
 * kernel.
 */

enum { SUBMITTED_MAX = 8 };

struct submitted {
	int32_t opcode;
	enum zk_intent intent;
	bool session_bound;
	char data[64];
	int32_t version;
	zk_client_on_reply *on_reply;
	void *on_reply_data;
};

struct commit_world {
	struct loop loop;
	struct fs_options options;
	struct fs fs;
	struct node dir;
	struct node node;
	struct submitted submitted[SUBMITTED_MAX];
	size_t count;    /* submitted */
	size_t answered; /* the first so many of them */
	int refuse;      /* what fetch_submit answers */
	/* The znode as znode_get tells of it. */
	int32_t znode_code;
	char znode_data[64];
	struct zk_stat znode_stat;
	size_t reads;
	size_t own_begun, own_ended, own_succeeded;
	zxid_t last_zxid;
	struct zk_client_older older;
	char rescued[64];              /* all drafts that were saved */
	enum rescue_kind rescued_kind; /* of the latest */
	size_t rescued_count;
};

extern struct commit_world world;

int set_up(void **state);
int tear_down(void **state);

/* Sets what a read of the znode returns. */
void znode_is(const char *data, int32_t version);

/* Opens the file, whose znode has this data and version. */
struct handle *opened(int flags, const char *data, int32_t version);

/* Creates the file; its znode does not exist yet. */
struct handle *created(int flags);
void writes(struct handle *handle, const char *text);

/* A callback that stores its error in the int at data. */
void remember(void *data, int error);

/* Answers the oldest request that has no final answer. */
void answer(const struct zk_reply *reply);
void answer_code(int32_t code);
void answer_outcome(enum zk_outcome outcome);
void answer_ok(int32_t version);

enum { WAITING = -1 };

#define assert_sent(nth, text, of_version)                                                         \
	do {                                                                                       \
		assert_int_equal(world.count, nth);                                                \
		assert_string_equal(world.submitted[(nth)-1].data, text);                          \
		assert_int_equal(world.submitted[(nth)-1].version, of_version);                    \
		assert_true(world.submitted[(nth)-1].session_bound);                               \
	} while (0)

#define story(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#endif
