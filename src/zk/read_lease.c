#include "src/zk/read_lease.h"

#include "src/base/assert.h"
#include "src/zk/record.h"

enum {
	GRANT_MAGIC = 0x7a6b6631, /* "zkf1" */
	USABLE_MS = ZK_READ_LEASE_MS * 9 / 10,
};

/* ---- records ---- */

void zk_lease_note_read(struct jute_reader *reader, struct zk_lease_note *ret_note)
{
	ret_note->kind = jute_read_int(reader);
	ret_note->path = jute_read_ustring(reader);
	ret_note->limits = ZK_WRITE_LIMITS_NONE;
	if (ret_note->kind == ZK_LEASE_LIMITS)
		zk_write_limits_read(reader, &ret_note->limits);
}

void zk_lease_note_write(struct buf *buf, const struct zk_lease_note *note)
{
	jute_write_int(buf, note->kind);
	jute_write_ustring(buf, note->path);
	if (note->kind == ZK_LEASE_LIMITS)
		zk_write_limits_write(buf, note->limits);
}

void zk_lease_grant_write(struct buf *buf, enum zk_lease_grant grant)
{
	if (grant == ZK_LEASE_UNSUPPORTED)
		return;
	jute_write_int(buf, GRANT_MAGIC);
	jute_write_boolean(buf, grant == ZK_LEASE_GRANTED);
}

enum zk_lease_grant zk_lease_grant_read(struct jute_reader body)
{
	struct zk_path_record record;

	zk_path_record_read(&body, &record);
	if (jute_read_int(&body) != GRANT_MAGIC)
		return ZK_LEASE_UNSUPPORTED;
	return jute_read_boolean(&body) ? ZK_LEASE_GRANTED : ZK_LEASE_DENIED;
}

/* ---- a holder ---- */

void zk_read_lease_ask(struct zk_read_lease *lease, msec_t now_ms)
{
	ASSERT(!lease->is_asking);
	lease->is_asking = true;
	lease->asked_ms = now_ms;
}

void zk_read_lease_take(struct zk_read_lease *lease, enum zk_lease_grant grant)
{
	ASSERT(lease->is_asking);
	lease->is_asking = false;
	/* A lease outlasts the denial of its renewal. */
	if (grant != ZK_LEASE_DENIED) {
		lease->is_held = true;
		lease->until_ms = lease->asked_ms + USABLE_MS;
	} else if (lease->grant == ZK_LEASE_UNSUPPORTED) {
		lease->is_held = false;
	}
	lease->grant = grant;
}

void zk_read_lease_fail(struct zk_read_lease *lease)
{
	ASSERT(lease->is_asking);
	lease->is_asking = false;
}

void zk_read_lease_drop(struct zk_read_lease *lease)
{
	lease->is_held = false;
}

msec_t zk_read_lease_left_ms(const struct zk_read_lease *lease, msec_t now_ms)
{
	return lease->is_held ? msec_max(0, lease->until_ms - now_ms) : 0;
}

bool zk_read_lease_is_due(const struct zk_read_lease *lease, msec_t now_ms)
{
	return lease->grant == ZK_LEASE_GRANTED && !lease->is_asking &&
	       zk_read_lease_left_ms(lease, now_ms) < USABLE_MS / 2;
}
