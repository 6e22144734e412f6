#include "replica/quorum/readers_note.h"

#include <errno.h>

#include "src/zk/jute.h"

bool sid_set_has(const struct sid_set *set, int64_t sid)
{
	for (size_t i = 0; i < set->count; i++)
		if (set->sids[i] == sid)
			return true;
	return false;
}

bool sid_set_add(struct sid_set *set, int64_t sid)
{
	if (sid_set_has(set, sid))
		return true;
	if (set->count == MEMBERS_MAX)
		return false;
	set->sids[set->count++] = sid;
	return true;
}

int readers_note_read(struct bytes data, struct readers_note *ret_note, struct sid_set *ret_sids)
{
	struct jute_reader reader;
	int32_t count;

	jute_reader_init(&reader, data.data, bytes_size(data), bytes_size(data));
	ret_note->kind = (uint8_t)jute_read_byte(&reader);
	ret_note->zxid = jute_read_long(&reader);
	ret_note->flags = (uint8_t)jute_read_byte(&reader);
	count = jute_read_int(&reader);
	if (count < 0 || count > MEMBERS_MAX || ret_note->zxid < 0)
		return -EBADMSG;
	ret_sids->count = (size_t)count;
	for (size_t i = 0; i < ret_sids->count; i++)
		ret_sids->sids[i] = jute_read_long(&reader);
	ret_note->growth_max = jute_read_int(&reader);
	return reader.error;
}

void readers_note_write(struct buf *buf, struct readers_note note, const struct sid_set *sids)
{
	size_t count = sids ? sids->count : 0;

	jute_write_byte(buf, (int8_t)note.kind);
	jute_write_long(buf, note.zxid);
	jute_write_byte(buf, (int8_t)note.flags);
	jute_write_int(buf, (int32_t)count);
	for (size_t i = 0; i < count; i++)
		jute_write_long(buf, sids->sids[i]);
	jute_write_int(buf, note.growth_max);
}
