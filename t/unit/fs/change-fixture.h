#ifndef T_UNIT_FS_CHANGE_FIXTURE_H
#define T_UNIT_FS_CHANGE_FIXTURE_H

#include "fs/events/change.h"
#include "fs/session/drain.h"
#include "t/unit/fs/fake-mount.h"
#include "t/unit/fs/fake-znodes.h"
#include "t/unit/lib/cmocka.h"

/* The inputs of a fake mount, for the tests of fs/events/change.h. */

extern struct fs *fs;

int set_up(void **state);
int set_up_one_shot(void **state);
int tear_down(void **state);

void lose_connection(void);
/* The comparison is under way: it has asked, and isn't answered yet. */
void reconnect(void);
void begin_own(enum zk_event_type kind, const char *path);
void fail_own(enum zk_event_type kind, const char *path);
void event(enum zk_event_type type, const char *path);

/* Own writes become txns, and their replies come. */
void own_create(const char *path);
void own_set(const char *path);
void own_delete(const char *path);

#define test(name)          cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define test_one_shot(name) cmocka_unit_test_setup_teardown(name, set_up_one_shot, tear_down)

#endif
