#include "src/zk/ensemble.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"

enum { MAGIC = 0x7a6b6673, LENGTH_SIZE = 4 };

/* About 300 years. Larger ages are cut to it, so that they can be added to. */
#define AGE_MS_MAX ((msec_t)10000000000000)

void ensemble_view_init(struct ensemble_view *view)
{
	*view = (struct ensemble_view){
		.since_ms = ENSEMBLE_NOT_KNOWN,
		.self = ENSEMBLE_NOT_KNOWN,
		.leader = ENSEMBLE_NOT_KNOWN,
		.newest = ENSEMBLE_NOT_KNOWN,
		.epoch = ENSEMBLE_NOT_KNOWN,
		.tolerated_failures = ENSEMBLE_NOT_KNOWN,
	};
}

void ensemble_view_release(struct ensemble_view *view)
{
	free(view->members);
	view->members = NULL;
	view->member_count = 0;
}

struct ensemble_member *ensemble_add(struct ensemble_view *view, int64_t sid)
{
	ASSERT(view->member_count < ENSEMBLE_MEMBERS_MAX);
	view->members =
		mem_realloc(view->members, (view->member_count + 1) * sizeof(*view->members));
	view->members[view->member_count] = (struct ensemble_member){
		.sid = sid,
		.zxid = ENSEMBLE_NOT_KNOWN,
		.lag = ENSEMBLE_NOT_KNOWN,
		.contact_ms = ENSEMBLE_NOT_KNOWN,
		.history = ENSEMBLE_HISTORY_NOT_KNOWN,
	};
	return &view->members[view->member_count++];
}

struct ensemble_member *ensemble_find(const struct ensemble_view *view, int64_t sid)
{
	for (size_t i = 0; i < view->member_count; i++)
		if (view->members[i].sid == sid)
			return &view->members[i];
	return NULL;
}

void ensemble_advise(struct ensemble_view *view, const char *format, ...)
{
	va_list arguments;

	if (view->advice_count == ENSEMBLE_ADVICE_MAX)
		return;
	va_start(arguments, format);
	(void)vsnprintf(view->advice[view->advice_count++], ENSEMBLE_TEXT_SIZE, format, arguments);
	va_end(arguments);
}

void ensemble_set_text(char *field, size_t size, struct bytes text)
{
	const uint8_t *at = text.data;
	size_t count = bytes_size(text) < size ? bytes_size(text) : size - 1;

	for (size_t i = 0; i < count; i++)
		field[i] = (char)(at[i] >= ' ' && at[i] <= '~' ? at[i] : '?');
	field[count] = '\0';
}

/* ---- names ---- */

const char *ensemble_grade_name(enum ensemble_grade grade)
{
	static const char *const names[ENSEMBLE_GRADE_COUNT] = {
		[ENSEMBLE_GRADE_UNKNOWN] = "unknown",
		[ENSEMBLE_HEALTHY] = "healthy",
		[ENSEMBLE_DEGRADED] = "degraded",
		[ENSEMBLE_NOT_SERVING] = "not serving",
	};

	return names[grade];
}

const char *ensemble_role_name(enum ensemble_role role)
{
	static const char *const names[ENSEMBLE_ROLE_COUNT] = {
		[ENSEMBLE_NO_ROLE] = "none",          [ENSEMBLE_LEADER] = "leader",
		[ENSEMBLE_FOLLOWER] = "follower",     [ENSEMBLE_OBSERVER] = "observer",
		[ENSEMBLE_STANDALONE] = "standalone",
	};

	return names[role];
}

const char *ensemble_state_name(enum ensemble_state state)
{
	static const char *const names[ENSEMBLE_STATE_COUNT] = {
		[ENSEMBLE_STATE_UNKNOWN] = "unknown",
		[ENSEMBLE_IN_SYNC] = "in sync",
		[ENSEMBLE_LAGGING] = "lagging",
		[ENSEMBLE_SYNCING] = "syncing",
		[ENSEMBLE_SILENT] = "silent",
		[ENSEMBLE_DISCONNECTED] = "disconnected",
		[ENSEMBLE_UNREACHABLE] = "unreachable",
		[ENSEMBLE_LOOKING] = "looking",
		[ENSEMBLE_EMPTY] = "empty",
		[ENSEMBLE_UNCONFIRMED] = "unconfirmed",
		[ENSEMBLE_FOREIGN] = "foreign",
		[ENSEMBLE_SERVING] = "serving",
	};

	return names[state];
}

/* ---- writing ---- */

static void write_member(struct buf *buf, const struct ensemble_member *member)
{
	size_t begin = buf->size;

	jute_write_int(buf, 0);
	jute_write_long(buf, member->sid);
	jute_write_boolean(buf, member->is_voter);
	jute_write_int(buf, (int32_t)member->role);
	jute_write_int(buf, (int32_t)member->state);
	jute_write_int(buf, (int32_t)member->obstacle);
	jute_write_long(buf, member->zxid);
	jute_write_long(buf, member->lag);
	jute_write_long(buf, member->contact_ms);
	jute_write_ustring(buf, bytes_of_text(member->address));
	jute_write_ustring(buf, bytes_of_text(member->version));
	if (member->history.span_ms != ENSEMBLE_NOT_KNOWN) {
		jute_write_long(buf, member->history.span_ms);
		jute_write_long(buf, member->history.retain_ms);
		jute_write_long(buf, member->history.first_zxid);
		jute_write_long(buf, member->history.gap_count);
	}
	if (!buf->error)
		endian_put_u32(buf->data + begin, (uint32_t)(buf->size - begin - LENGTH_SIZE));
}

void ensemble_view_write(struct buf *buf, const struct ensemble_view *view)
{
	jute_write_int(buf, MAGIC);
	jute_write_int(buf, (int32_t)view->grade);
	jute_write_long(buf, view->since_ms);
	jute_write_long(buf, view->self);
	jute_write_long(buf, view->leader);
	jute_write_long(buf, view->newest);
	jute_write_long(buf, view->epoch);
	jute_write_long(buf, view->tolerated_failures);
	jute_write_ustring(buf, bytes_of_text(view->summary));
	jute_write_int(buf, (int32_t)view->advice_count);
	for (size_t i = 0; i < view->advice_count; i++)
		jute_write_ustring(buf, bytes_of_text(view->advice[i]));
	jute_write_int(buf, (int32_t)view->member_count);
	for (size_t i = 0; i < view->member_count; i++)
		write_member(buf, &view->members[i]);
}

/* ---- reading ---- */

/* In each of the enums, 0 means unknown. */
static int read_enum(struct jute_reader *reader, int count)
{
	int32_t value = jute_read_int(reader);

	return value > 0 && value < count ? value : 0;
}

static int64_t read_number(struct jute_reader *reader)
{
	int64_t value = jute_read_long(reader);

	return value < 0 ? ENSEMBLE_NOT_KNOWN : value;
}

static msec_t read_age(struct jute_reader *reader)
{
	msec_t age_ms = read_number(reader);

	return age_ms < AGE_MS_MAX ? age_ms : AGE_MS_MAX;
}

static void read_text(struct jute_reader *reader, char *field, size_t size)
{
	ensemble_set_text(field, size, jute_read_ustring(reader));
}

static struct ensemble_history read_history(struct jute_reader *reader)
{
	struct ensemble_history history;

	history.span_ms = read_age(reader);
	history.retain_ms = read_age(reader);
	history.first_zxid = read_number(reader);
	history.gap_count = read_number(reader);
	return history.span_ms == ENSEMBLE_NOT_KNOWN ? ENSEMBLE_HISTORY_NOT_KNOWN : history;
}

static void read_member(struct jute_reader *outer, struct ensemble_view *view)
{
	struct bytes bytes = jute_read_buffer(outer);
	struct ensemble_member *member;
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	member = ensemble_add(view, read_number(&reader));
	member->is_voter = jute_read_boolean(&reader);
	member->role = (enum ensemble_role)read_enum(&reader, ENSEMBLE_ROLE_COUNT);
	member->state = (enum ensemble_state)read_enum(&reader, ENSEMBLE_STATE_COUNT);
	member->obstacle = (enum ensemble_obstacle)read_enum(&reader, ENSEMBLE_OBSTACLE_COUNT);
	member->zxid = read_number(&reader);
	member->lag = read_number(&reader);
	member->contact_ms = read_age(&reader);
	read_text(&reader, member->address, sizeof(member->address));
	read_text(&reader, member->version, sizeof(member->version));
	if (jute_left(&reader) > 0)
		member->history = read_history(&reader);
	if (reader.error)
		jute_fail(outer);
}

static void read_advice(struct jute_reader *reader, struct ensemble_view *view)
{
	for (int32_t left = jute_read_count(reader, LENGTH_SIZE); left > 0; left--) {
		struct bytes text = jute_read_ustring(reader);

		if (view->advice_count < ENSEMBLE_ADVICE_MAX)
			ensemble_set_text(view->advice[view->advice_count++], ENSEMBLE_TEXT_SIZE,
					  text);
	}
}

int ensemble_view_read(struct bytes bytes, struct ensemble_view *ret_view)
{
	struct ensemble_view view = {0};
	struct jute_reader reader;
	int32_t count;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	if (jute_read_int(&reader) != MAGIC)
		return -EBADMSG;
	view.grade = (enum ensemble_grade)read_enum(&reader, ENSEMBLE_GRADE_COUNT);
	view.since_ms = read_age(&reader);
	view.self = read_number(&reader);
	view.leader = read_number(&reader);
	view.newest = read_number(&reader);
	view.epoch = read_number(&reader);
	view.tolerated_failures = read_number(&reader);
	read_text(&reader, view.summary, sizeof(view.summary));
	read_advice(&reader, &view);
	count = jute_read_count(&reader, LENGTH_SIZE);
	if (count > ENSEMBLE_MEMBERS_MAX)
		jute_fail(&reader);
	for (int32_t i = 0; i < count && !reader.error; i++)
		read_member(&reader, &view);
	if (reader.error) {
		ensemble_view_release(&view);
		return -EBADMSG;
	}
	*ret_view = view;
	return 0;
}
