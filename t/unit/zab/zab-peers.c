#include "t/unit/zab/zab-peers.h"

#include <string.h>

#include "src/zk/jute.h"
#include "src/zk/opcode.h"

enum {
	SID_LIMIT = 8,
	TYPE_LIMIT = ZAB_INFORMANDACTIVATE + 2 + ZAB_HEARTBEAT - ZAB_VIEW,
	DATA_SIZE_MAX = 2048,
	ELECTION_STEP_MS = 100,
	ELECTION_STEPS_MAX = 200,
};

struct sent {
	size_t count;
	zxid_t zxid;
	size_t size;
	uint8_t data[DATA_SIZE_MAX];
};

struct peer {
	int flags;
	zxid_t last_zxid;
	struct sent sent[TYPE_LIMIT];
};

struct record record;

static struct {
	struct peer peers[SID_LIMIT];
	size_t actions[ZAB_FATAL + 1];
	uint8_t marks[ZAB_MARKS_SIZE_MAX];
	struct buf log;
} seen;

/* ---- actions ---- */

static struct sent *sent_to(zab_link_t link, int32_t type)
{
	int32_t index = type < ZAB_VIEW ? type : ZAB_INFORMANDACTIVATE + 1 + type - ZAB_VIEW;

	assert_in_range(link, 1, SID_LIMIT - 1);
	assert_in_range(index, 1, TYPE_LIMIT - 1);
	return &seen.peers[link].sent[index];
}

static void answer_handshake(zab_link_t link, const struct zab_packet *packet)
{
	const struct peer *peer = &seen.peers[link];
	const uint8_t epoch[4] = {0, 0, 0, peer->last_zxid < 0 ? 0 : 2};

	if (packet->type == ZAB_LEADERINFO)
		hear_data(link, ZAB_ACKEPOCH, peer->last_zxid, bytes_of(epoch, sizeof(epoch)));
	else if (packet->type == ZAB_NEWLEADER && !(peer->flags & PEER_NEVER_SYNCS))
		hear(link, ZAB_ACK, packet->zxid);
}

static void receive(const struct zab_action *action)
{
	struct zab_packet packet;
	struct sent *sent;

	assert_true(zab_packet_read(action->bytes, DATA_SIZE_MAX, &packet) > 0);
	sent = sent_to(action->link, packet.type);
	sent->count++;
	sent->zxid = packet.zxid;
	sent->size = bytes_size(packet.data);
	if (sent->size > 0)
		memcpy(sent->data, packet.data.data, sent->size);
	answer_handshake(action->link, &packet);
}

static void store(struct bytes marks)
{
	assert_in_range(bytes_size(marks), 1, sizeof(seen.marks));
	memcpy(seen.marks, marks.data, bytes_size(marks));
	record.disk.marks = bytes_of(seen.marks, bytes_size(marks));
	if (!record.is_disk_frozen)
		zab_epochs_durable(rig.zab);
}

/* The peers join a later round of the core. */
static void join_round(struct bytes bytes)
{
	struct notification notification;

	assert_int_equal(notification_read(bytes, &notification), 0);
	if (notification.election_epoch > rig.round)
		rig.round = notification.election_epoch;
}

void perform(void)
{
	struct zab_action action;

	while (zab_take_action(rig.zab, &action)) {
		seen.actions[action.type]++;
		if (action.type == ZAB_SEND)
			receive(&action);
		else if (action.type == ZAB_NOTIFY)
			join_round(action.bytes);
		else if (action.type == ZAB_SET_EPOCHS || action.type == ZAB_INSTALL_SNAPSHOT)
			store(action.bytes);
		else if (action.type == ZAB_SAVE_TREE)
			zab_tree_saved(rig.zab);
		else if (action.type == ZAB_ROLE)
			record.role = action;
		else if (action.type == ZAB_LOG)
			buf_printf(&seen.log, "%s\n", action.text);
	}
	zab_check(rig.zab);
}

static size_t take_count(size_t *count)
{
	size_t taken;

	perform();
	taken = *count;
	*count = 0;
	return taken;
}

size_t take_sent(int64_t sid, enum zab_packet_type type)
{
	struct sent *sent = sent_to(sid, type);
	size_t count = take_count(&sent->count);

	record.zxid = sent->zxid;
	record.data = bytes_of(sent->data, sent->size);
	return count;
}

size_t take_actions(enum zab_action_type type)
{
	return take_count(&seen.actions[type]);
}

bool take_log(const char *text)
{
	bool is_found;

	perform();
	is_found = seen.log.size > 0 && memmem(seen.log.data, seen.log.size, text, strlen(text));
	buf_reset(&seen.log);
	return is_found;
}

struct zab_status status(void)
{
	struct zab_status result;

	perform();
	zab_get_status(rig.zab, &result);
	return result;
}

/* ---- events ---- */

void pass_time(msec_t ms)
{
	rig.now_ms += ms;
	zab_tick(rig.zab, rig.now_ms);
	perform();
}

void tell(int64_t sid, enum zab_packet_type type, zxid_t zxid)
{
	hear(sid, type, zxid);
	perform();
}

void tell_data(int64_t sid, enum zab_packet_type type, zxid_t zxid, struct buf *data)
{
	hear_data(sid, type, zxid, buf_bytes(data));
	perform();
	buf_release(data);
}

void tell_view(int64_t leader)
{
	struct ensemble_view view;
	struct buf data;

	zab_get_view(rig.zab, &view);
	buf_init(&data, SIZE_MAX);
	ensemble_view_write(&data, &view);
	ensemble_view_release(&view);
	tell_data(leader, ZAB_VIEW, 0, &data);
}

/* ---- life ---- */

int tear_down_peers(void **state)
{
	int result = tear_down(state);

	buf_release(&seen.log);
	memset(&seen, 0, sizeof(seen));
	rig = (struct rig){.now_ms = 1000, .round = 1};
	return result;
}

void configure(const char *server_lines)
{
	assert_int_equal(tear_down_peers(NULL), 0);
	buf_init(&seen.log, SIZE_MAX);
	record = (struct record){
		.disk = {.accepted_epoch = 2, .current_epoch = 2, .committed_zxid = LOG_END}};
	zab_config_init(&rig.config);
	rig.config.myid = SELF;
	rig.config.version = PEER_VERSION;
	rig.config.tick_ms = 2 * (msec_t)PING_MS;
	rig.config.init_limit = rig.config.sync_limit = 1000;
	assert_int_equal(members_parse(bytes_of_text(server_lines), &rig.config.members), 0);
}

static void boot(void)
{
	static const zxid_t log[] = {0x100000001, 0x100000002, LOG_END - 1, LOG_END};
	struct blob *txn = blob_new(bytes_of_text("txn"));

	zab_free(rig.zab);
	rig.zab = zab_new(&rig.config, &record.disk);
	for (size_t i = 0; i < sizeof(log) / sizeof(log[0]); i++)
		if (log[i] > record.disk.base_zxid && log[i] <= record.disk.committed_zxid)
			assert_int_equal(zab_recover(rig.zab, log[i], txn), 0);
	blob_unref(txn);
	zab_start(rig.zab, rig.now_ms);
}

static void repeat_vote(struct zab_vote vote)
{
	for (int64_t sid = 2; members_is_voter(&rig.config.members, sid); sid++) {
		if (vote.leader == SELF)
			notify(sid, ZAB_LOOKING, vote);
		else
			notify(sid, sid == vote.leader ? ZAB_LEADING : ZAB_FOLLOWING, vote);
	}
}

/* A core whose tree may be wrong lets some time pass first. */
static void elect(struct zab_vote vote)
{
	boot();
	for (int step = 0; status().state == ZAB_LOOKING; step++) {
		assert_true(step < ELECTION_STEPS_MAX);
		pass_time(ELECTION_STEP_MS);
		repeat_vote(vote);
	}
}

/* ---- The core leads. ---- */

void win_election(void)
{
	elect((struct zab_vote){SELF, LOG_END, 2});
}

void admit_at(int64_t sid, int flags, zxid_t last_zxid)
{
	const struct zab_learner_info info = {
		.sid = sid,
		.protocol_version = ZAB_PROTOCOL_VERSION,
		.version = bytes_of_text(flags & PEER_APACHE ? "" : PEER_VERSION),
		.wants_heartbeats = !(flags & PEER_APACHE),
		.trunc_floor = record.trunc_floor,
	};
	struct buf data;

	seen.peers[sid] = (struct peer){.flags = flags, .last_zxid = last_zxid};
	zab_link_accepted(rig.zab, sid);
	buf_init(&data, SIZE_MAX);
	zab_learner_info_write(&data, &info);
	tell_data(sid, flags & PEER_OBSERVES ? ZAB_OBSERVERINFO : ZAB_FOLLOWERINFO, zxid_make(2, 0),
		  &data);
}

void admit(int64_t sid, int flags)
{
	admit_at(sid, flags, LOG_END);
}

void lead(int64_t last_sid)
{
	win_election();
	for (int64_t sid = 2; sid <= last_sid; sid++)
		admit(sid, 0);
	assert_true(status().is_serving);
}

static zxid_t propose_bytes(struct bytes bytes)
{
	struct blob *txn = blob_new(bytes);
	zxid_t zxid = zab_next_zxid(rig.zab);

	zab_propose(rig.zab, zxid, txn);
	blob_unref(txn);
	perform();
	return zxid;
}

zxid_t propose(void)
{
	return propose_bytes(bytes_of_text("txn"));
}

zxid_t propose_members(const char *server_lines)
{
	static const uint8_t header_before_type[28];
	struct buf text, txn;
	zxid_t zxid;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%sversion=%llx", server_lines,
		   (unsigned long long)zab_next_zxid(rig.zab));
	buf_init(&txn, SIZE_MAX);
	buf_append(&txn, header_before_type, sizeof(header_before_type));
	jute_write_int(&txn, ZK_OP_RECONFIG);
	jute_write_ustring(&txn, bytes_of_text("/zookeeper/config"));
	jute_write_buffer(&txn, buf_bytes(&text));
	zxid = propose_bytes(buf_bytes(&txn));
	buf_release(&txn);
	buf_release(&text);
	return zxid;
}

/* ---- The core follows. ---- */

void promise_to(struct zab_vote vote)
{
	elect(vote);
	zab_connected(rig.zab, vote.leader);
	tell(vote.leader, ZAB_LEADERINFO, NEW_EPOCH);
	assert_true(take_sent(vote.leader, ZAB_ACKEPOCH));
}

void sync_with(int64_t leader)
{
	promise_to((struct zab_vote){leader, LOG_END, 2});
	tell(leader, ZAB_DIFF, LOG_END);
	tell(leader, ZAB_NEWLEADER, NEW_EPOCH);
}

void follow(int64_t leader)
{
	sync_with(leader);
	tell(leader, ZAB_UPTODATE, -1);
	assert_true(status().is_serving);
}
