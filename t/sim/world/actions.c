/* What a core wants of its driver, done on the simulated disk and network. */
#include <inttypes.h>
#include <stdio.h>

#include "replica/quorum/marks.h"
#include "replica/zab/destination.h"
#include "t/sim/world/host.h"
#include "t/sim/world/mail.h"

/* ---- the trace ---- */

static const char *action_name(enum zab_action_type type)
{
	static const char *const names[] = {
		[ZAB_NOTIFY] = "do notify",
		[ZAB_LISTEN] = "do listen",
		[ZAB_UNLISTEN] = "do unlisten",
		[ZAB_CONNECT] = "do connect",
		[ZAB_DISCONNECT] = "do disconnect",
		[ZAB_SEND] = "do send",
		[ZAB_CLOSE] = "do close",
		[ZAB_AWAIT_DRAIN] = "do await-drain",
		[ZAB_APPEND] = "do append",
		[ZAB_SET_EPOCHS] = "do set-epochs",
		[ZAB_TRUNCATE] = "do truncate",
		[ZAB_SEND_SNAPSHOT] = "do send-snapshot",
		[ZAB_RECEIVE_SNAPSHOT] = "do receive-snapshot",
		[ZAB_INSTALL_SNAPSHOT] = "do install-snapshot",
		[ZAB_ABORT_SNAPSHOT] = "do abort-snapshot",
		[ZAB_MEMBERS] = "do members",
		[ZAB_ROLE] = "do role",
		[ZAB_DELIVER] = "do deliver",
		[ZAB_RECEIVED] = "do received",
		[ZAB_PINGED] = "do pinged",
		[ZAB_LEARNER_SILENT] = "do learner silent",
		[ZAB_LOG] = "do log",
		[ZAB_FATAL] = "do fatal",
	};

	return names[type];
}

static void trace(struct sim_host *host, const struct zab_action *action)
{
	const char *name = action_name(action->type);

	switch (action->type) {
	case ZAB_NOTIFY:
	case ZAB_SEND:
	case ZAB_LOG:
		break; /* traced with what is in them */
	case ZAB_ROLE:
		sim_trace(host->world, host->sid, name, action->state, action->epoch,
			  action->is_serving);
		break;
	case ZAB_SET_EPOCHS:
	case ZAB_INSTALL_SNAPSHOT:
		sim_trace(host->world, host->sid, name, action->accepted_epoch,
			  action->current_epoch, 0);
		break;
	case ZAB_CONNECT:
		sim_trace(host->world, host->sid, name, action->sid, 0, 0);
		break;
	default:
		sim_trace(host->world, host->sid, name, action->zxid, (int64_t)action->link,
			  action->committed);
	}
}

/* ---- the network ---- */

static const char *notify_name(enum zab_state state)
{
	static const char *const names[] = {
		[ZAB_LOOKING] = "notify looking",
		[ZAB_FOLLOWING] = "notify following",
		[ZAB_LEADING] = "notify leading",
		[ZAB_OBSERVING] = "notify observing",
	};

	return names[state];
}

static bool is_reticent_with(const struct sim_host *host, int64_t sid)
{
	return host->is_reticent ||
	       (host->servers && host->servers[sid - 1] && host->servers[sid - 1]->is_reticent);
}

/* The claim of a core without extensions ends with no version and no process ID. */
static void send_with_version(struct sim_host *host, int64_t sid, struct bytes bytes)
{
	struct buf buf;

	buf_init(&buf, SIZE_MAX);
	buf_append(&buf, bytes.data, bytes_size(bytes) - sizeof(int32_t) - sizeof(int64_t));
	jute_write_ustring(&buf, bytes_of_text(SIM_VERSION));
	jute_write_long(&buf, (int64_t)DESTINATION_APACHE_PROCESS);
	sim_mail_send(host->net->mail, host->sid, sid, buf_bytes(&buf));
	buf_release(&buf);
}

static void notify(struct sim_host *host, const struct zab_action *action)
{
	struct notification notification;
	struct bytes bytes = action->bytes;

	sim_trace_bytes(host->world, bytes);
	if (notification_read(bytes, &notification)) {
		sim_fail(host->world, "server %" PRId64 " sends no notification", host->sid);
		return;
	}
	sim_trace(host->world, host->sid, notify_name(notification.state), action->sid,
		  notification.vote.leader, notification.vote.zxid);
	sim_check_notified(host->check, host->sid, action->sid, &notification, host->is_serving,
			   host->was_wiped);
	if (host->is_reticent)
		sim_mail_send(
			host->net->mail, host->sid, action->sid,
			bytes_of(bytes.data, bytes_size(bytes) - bytes_size(notification.rest)));
	else if (host->has_plain_links)
		send_with_version(host, action->sid, bytes);
	else
		sim_mail_send(host->net->mail, host->sid, action->sid, bytes);
}

static void listen(struct sim_host *host, bool is_master)
{
	sim_net_listen(host->net, host->sid, is_master ? SIM_MASTER_PORT : SIM_QUORUM_PORT, true);
	if (is_master) {
		host->is_master = true;
		return;
	}
	host->is_listening = true;
	sim_check_elected(host->check, host->sid, host->sid);
}

static void unlisten(struct sim_host *host)
{
	host->is_listening = host->is_master = false;
	sim_net_listen(host->net, host->sid, SIM_QUORUM_PORT, false);
	sim_net_listen(host->net, host->sid, SIM_MASTER_PORT, false);
}

/* Returns the ID of the disk's ensemble. */
static uint64_t read_marks(const struct sim_disk *disk, struct marks *ret_marks)
{
	struct bytes bytes = blob_bytes(disk->marks);
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	marks_read(&reader, ret_marks); /* none, if none were stored */
	return identity_read(&reader).id;
}

/* Whether both disks have an ID, or a transaction (each its own or the same) at one zxid. */
static bool are_comparable(const struct sim_disk *disk, const struct sim_disk *other)
{
	struct marks marks, other_marks;
	uint64_t id = read_marks(disk, &marks);
	uint64_t other_id = read_marks(other, &other_marks);

	if (id != 0 && other_id != 0)
		return true;
	for (size_t i = 0; i < marks.count; i++)
		if (marks_find(&other_marks, marks.marks[i].zxid) ||
		    sim_disk_row(other, marks.marks[i].zxid))
			return true;
	for (size_t i = 0; i < other_marks.count; i++)
		if (sim_disk_row(disk, other_marks.marks[i].zxid))
			return true;
	for (size_t i = 0; i < disk->valid.row_count; i++)
		if (sim_disk_row(other, disk->valid.rows[i].zxid))
			return true;
	return false;
}

/*
 * A disk of an earlier version may have nothing that tells its history from another; and two
 * ensembles may never have written in the same epoch. They count as the same then, and who is
 * behind may follow. But nothing replaces the only copy.
 */
static bool is_unknown_stranger(const struct sim_host *host, int64_t leader)
{
	const struct sim_disk *disk = &host->disk;
	const struct sim_host *other;

	if (!host->servers)
		return false;
	other = host->servers[leader - 1];
	/* A leader that doesn't serve yet may choose an epoch that is not behind the disk's. */
	if (disk->is_only_copy ||
	    (disk->current_epoch > other->disk.current_epoch && other->is_serving))
		return other->disk.has_forgotten;
	return other->disk.has_forgotten || disk->has_forgotten ||
	       (host->has_met && host->must_not_serve != other->must_not_serve &&
		!are_comparable(disk, &other->disk));
}

static void connect_to(struct sim_host *host, const struct zab_action *action)
{
	if (is_unknown_stranger(host, action->sid))
		sim_end(host->world);
	if (!action->is_master)
		sim_check_elected(host->check, host->sid, action->sid);
	sim_net_connect(host->net, host->sid, action->sid,
			action->is_master ? SIM_MASTER_PORT : SIM_QUORUM_PORT,
			sim_host_world_us(host, action->deadline_ms));
}

static void send_without_identity(struct sim_host *host, const struct sim_link *link,
				  struct zab_packet leaderinfo)
{
	struct buf bytes;

	leaderinfo.data.size = 4;
	buf_init(&bytes, 64);
	zab_packet_write(&bytes, &leaderinfo);
	sim_net_send(host->net, link->number, buf_bytes(&bytes));
	buf_release(&bytes);
}

static void send_packet(struct sim_host *host, const struct zab_action *action)
{
	struct sim_link *link = sim_host_link(host, action->link);
	struct bytes bytes = action->bytes;
	struct zab_packet packet;

	sim_trace_bytes(host->world, bytes);
	if (!link || zab_packet_read(bytes, host->config.data_size_max, &packet) != bytes.size) {
		sim_fail(host->world, "server %" PRId64 " sends %s", host->sid,
			 link ? "what is not one packet" : "on a link that it has not");
		return;
	}
	sim_trace(host->world, host->sid, zab_packet_name(packet.type), packet.zxid, link->peer,
		  (int64_t)link->number);
	/* An observer master only repeats what its leader has promised. */
	if (!host->check || !host->is_master || !host->servers[link->peer - 1]->is_observer)
		sim_check_sent(host->check, host->sid, &link->talk, &packet);
	link->talk.is_streaming = link->talk.is_streaming || packet.type == ZAB_SNAP;
	if (packet.type == ZAB_HANDOVER) {
		host->counts.handovers += packet.zxid == link->peer;
		sim_check_appointed(host->check, host->sid, packet.zxid);
		sim_check_appointed(host->check, link->peer, packet.zxid);
	}
	if (packet.type >= ZAB_VIEW && is_reticent_with(host, link->peer))
		sim_fail(host->world, "server %" PRId64 " sends %s, which its peer does not know",
			 host->sid, zab_packet_name(packet.type));
	host->counts.diffs += packet.type == ZAB_DIFF;
	if (packet.type == ZAB_LEADERINFO && is_reticent_with(host, link->peer))
		send_without_identity(host, link, packet);
	else
		sim_net_send(host->net, link->number, bytes);
}

static void close_link(struct sim_host *host, uint64_t number)
{
	struct sim_link *link = sim_host_link(host, number);

	if (link)
		sim_host_forget_link(host, link);
	sim_net_close(host->net, number);
}

/* ---- the rest ---- */

static void change_role(struct sim_host *host, const struct zab_action *action)
{
	host->state = action->state;
	host->epoch = action->epoch;
	host->is_serving = action->is_serving;
	if (host->state == ZAB_LOOKING)
		sim_check_looking(host->check, host->sid);
	if (!host->is_serving)
		return;
	if (host->must_not_serve)
		sim_fail(host->world,
			 "server %" PRId64 " is %s in epoch %u, and its disk has another history",
			 host->sid, zab_state_name(host->state), host->epoch);
	host->counts.leaderships += host->state == ZAB_LEADING;
	sim_check_serving(host->check, host->sid, host->state, host->epoch);
	sim_check_moves(host->check, host->sid, host->epoch, action->moves_since);
}

static void say(struct sim_host *host, const char *text)
{
	if (host->said)
		buf_printf(host->said, "%s\n", text);
	if (host->world->is_tracing)
		printf("%10.3f %" PRId64 " (%s)\n", (double)host->world->now_us / 1000, host->sid,
		       text);
}

void sim_host_perform(struct sim_host *host, const struct zab_action *action)
{
	struct sim_disk *disk = &host->disk;

	trace(host, action);
	switch (action->type) {
	case ZAB_NOTIFY:
		host->counts.doubts += action->is_doubted;
		notify(host, action);
		break;
	case ZAB_LISTEN:
		listen(host, action->is_master);
		break;
	case ZAB_UNLISTEN:
		unlisten(host);
		break;
	case ZAB_CONNECT:
		connect_to(host, action);
		break;
	case ZAB_DISCONNECT:
		sim_net_disconnect(host->net, host->sid);
		break;
	case ZAB_SEND:
		send_packet(host, action);
		break;
	case ZAB_CLOSE:
		close_link(host, action->link);
		break;
	case ZAB_AWAIT_DRAIN:
		sim_drain_await(host, action);
		break;
	case ZAB_APPEND:
		sim_disk_append(disk, action->zxid, action->txn, action->committed);
		break;
	case ZAB_SET_EPOCHS:
		sim_disk_set_epochs(disk, action);
		break;
	case ZAB_TRUNCATE:
		host->counts.truncations++;
		sim_check_truncation(host->check, host->sid, action->zxid);
		sim_disk_truncate(disk, action->zxid);
		break;
	case ZAB_SEND_SNAPSHOT:
		sim_stream_send(host, action->link);
		break;
	case ZAB_RECEIVE_SNAPSHOT:
		host->receiving = action->link;
		sim_disk_stage(disk, action->zxid);
		sim_stream_moves(host);
		break;
	case ZAB_INSTALL_SNAPSHOT:
		host->counts.installs++;
		sim_stream_received(host);
		sim_disk_install(disk, action);
		break;
	case ZAB_ABORT_SNAPSHOT:
		sim_stream_received(host);
		sim_disk_abort(disk);
		break;
	case ZAB_MEMBERS:
		break; /* sim_host_keep_members, by who has the core */
	case ZAB_ROLE:
		change_role(host, action);
		break;
	case ZAB_LOG:
		host->counts.messages += action->level != LOG_LEVEL_DEBUG;
		say(host, action->text);
		break;
	case ZAB_FATAL:
		say(host, action->text);
		if (disk->has_forgotten)
			sim_end(host->world); /* the ensemble has not, and it says so */
		sim_fail(host->world, "server %" PRId64 " gives up: %s", host->sid, action->text);
		break;
	case ZAB_DELIVER:
	case ZAB_RECEIVED:
	case ZAB_PINGED:
	case ZAB_LEARNER_SILENT:
	case ZAB_MEASURE_TREE:
	case ZAB_SAVE_TREE:
		break; /* the program's */
	}
}
