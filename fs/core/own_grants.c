#include "fs/core/own_grants.h"

#include "fs/core/fs.h"
#include "src/base/log.h"
#include "src/zk/code.h"

void own_grants_release(struct own_grants *grants)
{
	zk_grants_unref(grants->rows);
}

static struct bytes text_of(const struct zk_grants *rows)
{
	return rows ? zk_grants_text(rows) : BYTES_NULL;
}

/* The super user's line is no valid row, and restricts nothing. */
static struct zk_grants *read_rows(const struct zk_reply *reply)
{
	struct jute_reader body = reply->body;
	struct error ignored;

	return reply->code == ZK_OK ? zk_grants_parse(jute_read_buffer(&body), &ignored) : NULL;
}

bool own_grants_take(struct fs *fs, const struct zk_reply *reply)
{
	struct own_grants *grants = &fs->session.grants;
	struct zk_grants *rows;
	bool has_changed;

	if (reply->outcome != ZK_OUTCOME_REPLIED || reply->is_stale)
		return false;
	rows = read_rows(reply);
	has_changed = grants->is_known && !bytes_equal(text_of(rows), text_of(grants->rows));
	zk_grants_unref(grants->rows);
	grants->rows = rows;
	grants->is_known = true;
	if (own_grants_at(fs, bytes_of_text(fs->root_path)) == ZK_RIGHT_NONE)
		log_warn("session", "this client has no grant within %s; see zkcli grants",
			 fs->root_path);
	return has_changed;
}

enum zk_right own_grants_at(const struct fs *fs, struct bytes path)
{
	return fs->session.grants.rows ? zk_grants_greatest_right(fs->session.grants.rows, path)
				       : ZK_RIGHT_ADMIN;
}
