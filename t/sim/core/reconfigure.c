#include "t/sim/core/reconfigure.h"

#include "src/zk/jute.h"
#include "src/zk/opcode.h"
#include "t/sim/core/core.h"

enum { TEXT_SIZE_MAX = 4096 };

/* What a server makes of such a request (replica/server/reconfig.h, replica/tree/prep.h). */
static struct blob *make_txn(struct bytes config, zxid_t zxid)
{
	struct blob *txn;
	struct buf text;

	buf_init(&text, (size_t)2 * TEXT_SIZE_MAX);
	jute_write_long(&text, 1); /* session, cxid, zxid, time, type */
	jute_write_int(&text, 1);
	jute_write_long(&text, zxid);
	jute_write_long(&text, 1);
	jute_write_int(&text, ZK_OP_RECONFIG);
	jute_write_ustring(&text, bytes_of_text("/zookeeper/config"));
	jute_write_buffer(&text, config);
	jute_write_int(&text, -1);
	txn = blob_new(buf_bytes(&text));
	buf_release(&text);
	return txn;
}

static zxid_t propose(struct sim_host *leader, struct buf *text)
{
	struct zab *zab = sim_core_of(leader)->zab;
	struct members members;
	struct blob *txn;
	zxid_t zxid;

	if (!zab_can_propose(zab) || zab_last_seen(zab))
		return 0;
	zxid = zab_next_zxid(zab);
	buf_printf(text, "version=%llx", (unsigned long long)zxid);
	if (members_parse(buf_bytes(text), &members) < 0)
		return 0;
	if (zab_is_synced_quorum(zab, &members)) {
		txn = make_txn(buf_bytes(text), zxid);
		sim_trace(leader->world, leader->sid, "reconfigure", zxid,
			  (int64_t)members_voter_count(&members), 0);
		sim_check_proposed(leader->check, leader->sid, zxid);
		zab_propose(zab, zxid, txn);
		blob_unref(txn);
	} else {
		zxid = 0;
	}
	members_release(&members);
	return zxid;
}

zxid_t sim_reconfigure(struct sim_host *leader, const char *server_lines)
{
	struct buf text;
	zxid_t zxid = 0;

	buf_init(&text, TEXT_SIZE_MAX);
	buf_append_text(&text, server_lines);
	if (!sim_host_is_paused(leader) && sim_turn_begin(leader)) {
		if (leader->is_serving && leader->state == ZAB_LEADING)
			zxid = propose(leader, &text);
		sim_turn_end(leader);
	}
	buf_release(&text);
	return zxid;
}
