#include "t/unit/zab/zab-order.h"

#include <stdio.h>

struct rig rig;

/* ---- traces ---- */

static void trace(const char *what, uint64_t number)
{
	const char *gap = rig.size > 0 ? ", " : "";

	rig.size += (size_t)snprintf(rig.trace + rig.size, TRACE_SIZE - rig.size, "%s%s %llx", gap,
				     what, (unsigned long long)number);
	assert_true(rig.size < TRACE_SIZE);
}

static void trace_send(const struct zab_action *action)
{
	struct zab_packet packet;
	char name[64];

	assert_int_equal(zab_packet_read(action->bytes, rig.config.data_size_max, &packet),
			 action->bytes.size);
	(void)snprintf(name, sizeof(name), "%s%s",
		       action->link == LINK_1   ? "1:"
		       : action->link == LINK_3 ? "3:"
						: "",
		       zab_packet_name(packet.type));
	trace(name, (uint64_t)packet.zxid);
}

static uint64_t epochs_of(const struct zab_action *action)
{
	return (uint64_t)action->accepted_epoch << 32 | action->current_epoch;
}

static void act(const struct zab_action *action)
{
	switch (action->type) {
	case ZAB_NOTIFY:
		assert_int_equal(notification_read(action->bytes, &rig.note), 0);
		break;
	case ZAB_LISTEN:
		trace("listen", 0);
		break;
	case ZAB_UNLISTEN:
		trace("unlisten", 0);
		break;
	case ZAB_CONNECT:
		trace("connect", (uint64_t)action->sid);
		break;
	case ZAB_DISCONNECT:
		trace("disconnect", (uint64_t)action->sid);
		break;
	case ZAB_SEND:
		trace_send(action);
		break;
	case ZAB_CLOSE:
		trace("close", action->link);
		break;
	case ZAB_AWAIT_DRAIN:
		trace("await", action->link);
		break;
	case ZAB_APPEND:
		trace("append", (uint64_t)action->zxid);
		break;
	case ZAB_SET_EPOCHS:
		if (rig.epochs != epochs_of(action))
			trace("epochs", epochs_of(action));
		rig.epochs = epochs_of(action);
		break;
	case ZAB_TRUNCATE:
		trace("truncate", (uint64_t)action->zxid);
		break;
	case ZAB_SEND_SNAPSHOT:
		trace("snapshot to", action->link);
		break;
	case ZAB_RECEIVE_SNAPSHOT:
		trace("stage", (uint64_t)action->zxid);
		break;
	case ZAB_INSTALL_SNAPSHOT:
		trace("install", epochs_of(action));
		break;
	case ZAB_ABORT_SNAPSHOT:
		trace("abort", 0);
		break;
	case ZAB_MEMBERS:
		trace("members", (uint64_t)zab_members(rig.zab)->version);
		break;
	case ZAB_ROLE:
		if (action->state == ZAB_LOOKING || action->is_serving)
			trace(zab_state_name(action->state), action->epoch);
		break;
	case ZAB_DELIVER:
		trace("deliver", (uint64_t)action->zxid);
		break;
	case ZAB_RECEIVED:
		trace("received", (uint64_t)action->packet.type);
		break;
	case ZAB_MEASURE_TREE:
	case ZAB_SAVE_TREE:
		trace("tree", 0);
		break;
	case ZAB_LEARNER_SILENT:
		trace("silent", 0);
		break;
	case ZAB_PINGED:
		trace("pinged", 0);
		break;
	case ZAB_LOG:
		rig.warnings += action->level <= LOG_LEVEL_WARN;
		break;
	case ZAB_FATAL:
		trace("fatal", 0);
		break;
	}
}

const char *take_trace(void)
{
	struct zab_action action;

	while (zab_take_action(rig.zab, &action))
		act(&action);
	zab_check(rig.zab);
	if (rig.size == 0)
		rig.trace[0] = '\0';
	rig.size = 0;
	return rig.trace;
}

/* ---- events ---- */

static const char members_text[] = "server.1=h:1:2:participant\nserver.2=h:3:4:participant\n"
				   "server.3=h:5:6:participant\nserver.4=h:7:8:observer\n"
				   "version=0";

void start_as(int64_t myid, uint32_t txn_count, uint32_t committed)
{
	struct zab_durable durable = {.accepted_epoch = 1, .current_epoch = 1};
	struct blob *txn = blob_new(bytes_of_text("txn"));

	rig = (struct rig){.now_ms = 1000, .round = 1};
	zab_config_init(&rig.config);
	rig.config.myid = myid;
	rig.config.has_observer_masters = myid == OBSERVER;
	assert_int_equal(members_parse(bytes_of_text(members_text), &rig.config.members), 0);
	durable.committed_zxid = committed > 0 ? zxid_make(1, committed) : 0;
	rig.zab = zab_new(&rig.config, &durable);
	for (uint32_t i = 1; i <= txn_count; i++)
		assert_int_equal(zab_recover(rig.zab, zxid_make(1, i), txn), 0);
	blob_unref(txn);
	zab_start(rig.zab, rig.now_ms);
	assert_trace("looking 0");
}

void start(uint32_t txn_count, uint32_t committed)
{
	start_as(2, txn_count, committed);
}

int tear_down(void **state)
{
	(void)state;
	zab_free(rig.zab);
	members_release(&rig.config.members);
	return 0;
}

void notify(int64_t sid, enum zab_state state, struct zab_vote vote)
{
	struct notification notification = {
		.state = state,
		.vote = vote,
		.election_epoch = rig.round,
		.version = NOTIFICATION_VERSION,
		.config = bytes_of(rig.config.members.text, rig.config.members.text_size),
	};
	struct buf buf;

	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &notification);
	zab_notification(rig.zab, sid, buf_bytes(&buf));
	buf_release(&buf);
}

void hear_data(zab_link_t link, enum zab_packet_type type, zxid_t zxid, struct bytes data)
{
	struct zab_packet packet = {type, zxid, data, -1, BYTES_NULL};

	zab_packet(rig.zab, link, &packet);
}

void hear(zab_link_t link, enum zab_packet_type type, zxid_t zxid)
{
	bool is_txn = type == ZAB_PROPOSAL || type == ZAB_INFORM;

	hear_data(link, type, zxid, is_txn ? bytes_of_text("txn") : BYTES_NULL);
}
