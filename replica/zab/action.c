#include "replica/zab/action.h"

#include <stdarg.h>
#include <stdio.h>

#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

static struct zab_queued *enqueue(struct zab *zab, enum zab_action_type type, struct blob *owned)
{
	zab->actions.queue = mem_grow(zab->actions.queue, zab->actions.count,
				      &zab->actions.capacity, sizeof(*zab->actions.queue));
	zab->actions.queue[zab->actions.count] = (struct zab_queued){.type = type, .owned = owned};
	return &zab->actions.queue[zab->actions.count++];
}

struct zab_action *zab_emit(struct zab *zab, enum zab_action_type type, struct blob *owned)
{
	struct zab_action *action = spool_alloc(&zab->actions.wholes, sizeof(*action));

	*action = (struct zab_action){.type = type, .bytes = BYTES_NULL};
	enqueue(zab, type, owned)->whole = action;
	return action;
}

void zab_emit_txn(struct zab *zab, enum zab_action_type type, zxid_t zxid, struct blob *txn,
		  zxid_t committed)
{
	struct zab_queued *queued = enqueue(zab, type, blob_ref(txn));

	queued->zxid = zxid;
	queued->committed = committed;
}

/* A proposal goes to each follower, one behind the other, and is encoded for the first. */
static struct bytes encode_taken(struct zab *zab, const struct zab_packet *packet)
{
	const struct zab_packet *last = &zab->actions.output_packet;

	if (!zab->actions.has_output || last->type != packet->type || last->zxid != packet->zxid ||
	    last->data.data != packet->data.data || last->data.size != packet->data.size) {
		buf_reset(&zab->actions.output);
		zab_packet_write(&zab->actions.output, packet);
		ASSERT(zab->actions.output.error == 0);
		zab->actions.output_packet = *packet;
		zab->actions.has_output = true;
	}
	return buf_bytes(&zab->actions.output);
}

/* Field by field: to clear a whole action takes longer than all else that is done with it. */
static void spell_out(struct zab *zab, const struct zab_queued *queued,
		      struct zab_action *ret_action)
{
	struct zab_packet packet;

	ret_action->type = queued->type;
	ret_action->link = queued->link;
	ret_action->zxid = queued->zxid;
	ret_action->committed = queued->committed;
	ret_action->txn = queued->owned;
	if (queued->type != ZAB_SEND)
		return;
	packet = zab_plain(queued->packet, queued->zxid);
	packet.data = blob_bytes(queued->owned);
	ret_action->bytes = encode_taken(zab, &packet);
}

void zab_forget_actions(struct zab *zab)
{
	for (size_t i = 0; i < zab->actions.count; i++) {
		blob_unref(zab->actions.queue[i].owned);
		if (zab->actions.queue[i].whole)
			spool_free(zab->actions.queue[i].whole);
	}
	zab->actions.taken_count = 0;
	zab->actions.count = 0;
	zab->actions.has_output = false; /* another transaction may be where that one was */
}

bool zab_take_action(struct zab *zab, struct zab_action *ret_action)
{
	const struct zab_queued *queued;

	if (zab->actions.taken_count == zab->actions.count) {
		zab_forget_actions(zab);
		return false;
	}
	queued = &zab->actions.queue[zab->actions.taken_count++];
	if (queued->whole)
		*ret_action = *queued->whole;
	else
		spell_out(zab, queued, ret_action);
	return true;
}

size_t zab_peek_deliveries(const struct zab *zab, const struct blob *ret_txns[], size_t count_max)
{
	size_t count = 0;

	ASSERT(zab->actions.taken_count > 0);
	for (size_t at = zab->actions.taken_count - 1;
	     at < zab->actions.count && count < count_max &&
	     zab->actions.queue[at].type == ZAB_DELIVER;
	     at++)
		ret_txns[count++] = zab->actions.queue[at].owned;
	return count;
}

static struct zab_action *emit_text(struct zab *zab, enum zab_action_type type,
				    enum log_level level, const char *format, va_list arguments)
{
	char text[512];
	struct blob *owned;
	struct zab_action *action;

	(void)vsnprintf(text, sizeof(text), format, arguments); /* a long one is cut */
	owned = blob_new(bytes_of(text, sizeof(text)));
	action = zab_emit(zab, type, owned);
	action->level = level;
	action->text = (const char *)owned->bytes;
	action->ends_service = false;
	return action;
}

void zab_log(struct zab *zab, enum log_level level, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	emit_text(zab, ZAB_LOG, level, format, arguments);
	va_end(arguments);
}

void zab_fatal(struct zab *zab, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	emit_text(zab, ZAB_FATAL, LOG_LEVEL_ERROR, format, arguments);
	va_end(arguments);
	zab->is_dead = true;
}

void zab_leave(struct zab *zab, enum log_level level, const char *format, ...)
{
	va_list arguments;

	if (zab->is_leaving)
		return;
	va_start(arguments, format);
	emit_text(zab, ZAB_LOG, level, format, arguments)->ends_service = zab->is_serving;
	va_end(arguments);
	zab->is_leaving = true;
}

struct zab_packet zab_plain(enum zab_packet_type type, zxid_t zxid)
{
	return (struct zab_packet){
		.type = type,
		.zxid = zxid,
		.data = BYTES_NULL,
		.auth_count = -1,
		.auth = BYTES_NULL,
	};
}

void zab_send_txn(struct zab *zab, zab_link_t link, enum zab_packet_type type, zxid_t zxid,
		  struct blob *txn)
{
	struct zab_queued *queued = enqueue(zab, ZAB_SEND, blob_ref(txn));

	queued->packet = type;
	queued->link = link;
	queued->zxid = zxid;
}

static struct bytes encode(struct zab *zab, const struct zab_packet *packet)
{
	buf_reset(&zab->scratch);
	zab_packet_write(&zab->scratch, packet);
	ASSERT(zab->scratch.error == 0);
	return buf_bytes(&zab->scratch);
}

struct blob *zab_encode(struct zab *zab, const struct zab_packet *packet)
{
	return blob_new(encode(zab, packet));
}

void zab_send_encoded(struct zab *zab, zab_link_t link, struct blob *encoded)
{
	struct zab_action *action = zab_emit(zab, ZAB_SEND, encoded);

	action->link = link;
	action->bytes = blob_bytes(encoded);
}

void zab_send_packet(struct zab *zab, zab_link_t link, const struct zab_packet *packet)
{
	if (bytes_is_null(packet->data) && packet->auth_count < 0)
		zab_send_txn(zab, link, packet->type, packet->zxid, NULL);
	else
		zab_send_encoded(zab, link,
				 blob_new_spooled(&zab->actions.packets, encode(zab, packet)));
}

void zab_close_link(struct zab *zab, zab_link_t link, const char *why)
{
	struct zab_action *action = zab_emit(zab, ZAB_CLOSE, NULL);

	action->link = link;
	action->level = LOG_LEVEL_DEBUG;
	action->why = why;
}
