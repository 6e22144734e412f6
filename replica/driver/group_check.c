#include "replica/driver/group_check.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/io/peer_user.h"

struct group_check {
	uv_work_t work;
	uid_t user;
	gid_t group;
	bool is_member;
	group_check_on_done *on_done; /* NULL: it was abandoned */
	void *data;
};

static void look_up(uv_work_t *work)
{
	struct group_check *check = work->data;

	check->is_member = peer_user_is_member(check->user, check->group);
}

static void finish(uv_work_t *work, int status)
{
	struct group_check *check = work->data;

	if (check->on_done)
		check->on_done(check->user, check->is_member, check->data);
	free(check);
}

struct group_check *group_check_start(struct loop *loop, uid_t user, gid_t group,
				      group_check_on_done *on_done, void *data)
{
	struct group_check *check = mem_alloc(sizeof(*check));

	*check = (struct group_check){
		.work.data = check, .user = user, .group = group, .on_done = on_done, .data = data};
	ASSERT(uv_queue_work(&loop->uv, &check->work, look_up, finish) == 0);
	return check;
}

void group_check_abandon(struct group_check *check)
{
	if (check)
		check->on_done = NULL;
}
