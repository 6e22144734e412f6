#include "t/unit/fs/change-fixture.h"

struct fs *fs;

int set_up(void **state)
{
	fs = fake_mount_begin(false);
	return 0;
}

int set_up_one_shot(void **state)
{
	fs = fake_mount_begin(true);
	return 0;
}

int tear_down(void **state)
{
	fake_mount_end(fs);
	return 0;
}

void lose_connection(void)
{
	fs->session.is_live = false;
	znode_forget_all(fs_cache(fs));
	change_disconnected(fs);
	(void)drain(fs);
}

void reconnect(void)
{
	fs->session.is_live = true;
	change_compare_all(fs);
	assert_true(fake_znodes_asked() > 0);
}

void begin_own(enum zk_event_type kind, const char *path)
{
	change_own_begin(fs, kind, bytes_of_text(path));
}

void fail_own(enum zk_event_type kind, const char *path)
{
	change_own_end(fs, kind, bytes_of_text(path), false);
	(void)drain(fs);
}

void event(enum zk_event_type type, const char *path)
{
	change_event(fs, type, bytes_of_text(path), -1);
	(void)drain(fs);
}

void own_create(const char *path)
{
	struct zk_stat stat;

	begin_own(ZK_EVENT_NODE_CREATED, path);
	fake_znodes_create(path);
	stat = fake_znodes_stat(path);
	znode_created(fs_cache(fs), bytes_of_text(path), bytes_of("x", 1), &stat);
	change_own_end(fs, ZK_EVENT_NODE_CREATED, bytes_of_text(path), true);
	(void)drain(fs);
}

void own_set(const char *path)
{
	struct zk_stat stat;

	begin_own(ZK_EVENT_NODE_DATA_CHANGED, path);
	fake_znodes_set(path);
	stat = fake_znodes_stat(path);
	znode_set(fs_cache(fs), bytes_of_text(path), NULL, &stat);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, bytes_of_text(path), true);
	(void)drain(fs);
}

void own_delete(const char *path)
{
	struct node *node = node_of_path(fs->nodes, bytes_of_text(path));

	begin_own(ZK_EVENT_NODE_DELETED, path);
	fake_znodes_delete(path);
	znode_deleted(fs_cache(fs), bytes_of_text(path));
	if (node)
		node_detach(fs->nodes, node);
	change_own_end(fs, ZK_EVENT_NODE_DELETED, bytes_of_text(path), true);
	(void)drain(fs);
}
