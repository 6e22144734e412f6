#include "src/zk/ensemble.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"

enum { MAGIC = 0x7a6b6673, LENGTH_SIZE = 4, PAIR_SIZE_MIN = 2 * LENGTH_SIZE };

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
	free(view->listed_warnings);
	view->members = NULL;
	view->listed_warnings = NULL;
	view->member_count = view->joiner_count = view->listed_warning_count = 0;
}

static struct ensemble_member *add_row(struct ensemble_view *view, int64_t sid, size_t *count)
{
	size_t at = ensemble_row_count(view);

	ASSERT(at < ENSEMBLE_MEMBERS_MAX);
	view->members = mem_realloc(view->members, (at + 1) * sizeof(*view->members));
	view->members[at] = (struct ensemble_member){
		.sid = sid,
		.zxid = ENSEMBLE_NOT_KNOWN,
		.lag = ENSEMBLE_NOT_KNOWN,
		.contact_ms = ENSEMBLE_NOT_KNOWN,
		.history = ENSEMBLE_HISTORY_NOT_KNOWN,
	};
	(*count)++;
	return &view->members[at];
}

struct ensemble_member *ensemble_add(struct ensemble_view *view, int64_t sid)
{
	ASSERT(view->joiner_count == 0);
	return add_row(view, sid, &view->member_count);
}

struct ensemble_member *ensemble_add_joiner(struct ensemble_view *view, int64_t sid)
{
	if (ensemble_row_count(view) == ENSEMBLE_MEMBERS_MAX)
		return NULL;
	return add_row(view, sid, &view->joiner_count);
}

static struct ensemble_member *find(struct ensemble_member *rows, size_t count, int64_t sid)
{
	for (size_t i = 0; i < count; i++)
		if (rows[i].sid == sid)
			return &rows[i];
	return NULL;
}

struct ensemble_member *ensemble_find(const struct ensemble_view *view, int64_t sid)
{
	return find(view->members, view->member_count, sid);
}

struct ensemble_member *ensemble_find_row(const struct ensemble_view *view, int64_t sid)
{
	return find(view->members, ensemble_row_count(view), sid);
}

bool ensemble_has_warning(const struct ensemble_checkup *checkup, const char *kind)
{
	for (size_t i = 0; i < checkup->warning_count; i++)
		if (strcmp(checkup->warnings[i].kind, kind) == 0)
			return true;
	return false;
}

void ensemble_add_warning(struct ensemble_checkup *checkup, struct bytes kind, struct bytes text)
{
	struct ensemble_warning *warning;

	if (checkup->warning_count == ENSEMBLE_WARNINGS_MAX)
		return;
	warning = &checkup->warnings[checkup->warning_count++];
	ensemble_set_text(warning->kind, sizeof(warning->kind), kind);
	ensemble_set_text(warning->text, sizeof(warning->text), text);
}

void ensemble_add_setting(struct ensemble_checkup *checkup, struct bytes key, struct bytes value)
{
	struct ensemble_setting *setting;

	if (checkup->setting_count == ENSEMBLE_SETTINGS_MAX)
		return;
	setting = &checkup->settings[checkup->setting_count++];
	ensemble_set_text(setting->key, sizeof(setting->key), key);
	ensemble_set_text(setting->value, sizeof(setting->value), value);
}

void ensemble_add_crowd(struct ensemble_crowds *crowds, struct ensemble_crowd crowd)
{
	for (size_t i = 0; i < ENSEMBLE_CROWDS_MAX; i++) {
		struct ensemble_crowd other = crowds->largest[i];

		if (crowd.count <= other.count)
			continue;
		crowds->largest[i] = crowd;
		crowd = other;
	}
}

bool ensemble_set_diverged(struct ensemble_view *view, int64_t sid)
{
	struct ensemble_member *member = ensemble_find(view, sid);

	if (!member || member->state == ENSEMBLE_DIVERGED)
		return false;
	member->state = ENSEMBLE_DIVERGED;
	if (member->obstacle == ENSEMBLE_NO_OBSTACLE)
		member->obstacle = ENSEMBLE_IS_NOT_IN_SYNC;
	if (view->grade == ENSEMBLE_HEALTHY || view->grade == ENSEMBLE_GRADE_UNKNOWN) {
		view->grade = ENSEMBLE_DEGRADED;
		view->since_ms = ENSEMBLE_NOT_KNOWN;
	}
	return true;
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
		[ENSEMBLE_DIVERGED] = "diverged",
		[ENSEMBLE_DAMAGED] = "damaged",
		[ENSEMBLE_UNSUPPORTED] = "unsupported",
	};

	return names[state];
}

/* ---- writing ---- */

static void write_crowds(struct buf *buf, const struct ensemble_crowds *crowds)
{
	jute_write_int(buf, crowds->limit);
	jute_write_int(buf, ENSEMBLE_CROWDS_MAX);
	for (size_t i = 0; i < ENSEMBLE_CROWDS_MAX; i++) {
		jute_write_int(buf, crowds->largest[i].tag);
		jute_write_int(buf, crowds->largest[i].count);
	}
}

/* Writes nothing if the checkup needs more than *left_size bytes. */
static void write_checkup(struct buf *buf, const struct ensemble_checkup *checkup,
			  size_t *left_size)
{
	bool has_crowds = checkup->crowds.limit > 0;
	bool has_capacity = has_crowds || checkup->capacity.size_max > 0;
	size_t begin = buf->size;

	jute_write_int(buf, (int32_t)checkup->freshness);
	jute_write_int(buf, (int32_t)checkup->warning_count);
	for (size_t i = 0; i < checkup->warning_count; i++) {
		jute_write_ustring(buf, bytes_of_text(checkup->warnings[i].kind));
		jute_write_ustring(buf, bytes_of_text(checkup->warnings[i].text));
	}
	jute_write_int(buf, (int32_t)checkup->setting_count);
	for (size_t i = 0; i < checkup->setting_count; i++) {
		jute_write_ustring(buf, bytes_of_text(checkup->settings[i].key));
		jute_write_ustring(buf, bytes_of_text(checkup->settings[i].value));
	}
	if (checkup->data_check_ms > 0 || has_capacity)
		jute_write_long(buf, checkup->data_check_ms);
	if (has_capacity) {
		jute_write_long(buf, checkup->capacity.bulk_size_max);
		jute_write_long(buf, checkup->capacity.size_max);
	}
	if (has_crowds)
		write_crowds(buf, &checkup->crowds);
	if (buf->size - begin > *left_size)
		buf_truncate(buf, begin);
	*left_size -= buf->size - begin;
}

static void write_member(struct buf *buf, const struct ensemble_member *member, size_t *left_size)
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
	jute_write_long(buf, member->history.span_ms);
	jute_write_long(buf, member->history.retain_ms);
	jute_write_long(buf, member->history.first_zxid);
	jute_write_long(buf, member->history.gap_count);
	if (member->checkup.freshness != ENSEMBLE_UNREPORTED)
		write_checkup(buf, &member->checkup, left_size);
	if (!buf->error)
		endian_put_u32(buf->data + begin, (uint32_t)(buf->size - begin - LENGTH_SIZE));
}

void ensemble_view_write(struct buf *buf, const struct ensemble_view *view)
{
	size_t left_size = ENSEMBLE_ENCODED_SIZE_MAX / 2; /* for the checkups */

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
		write_member(buf, &view->members[i], &left_size);
	jute_write_int(buf, (int32_t)view->joiner_count);
	for (size_t i = view->member_count; i < ensemble_row_count(view); i++)
		write_member(buf, &view->members[i], &left_size);
	if (view->ensemble_id != 0)
		jute_write_long(buf, (int64_t)view->ensemble_id);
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

static void read_pairs(struct jute_reader *reader, struct ensemble_checkup *checkup,
		       void (*add)(struct ensemble_checkup *, struct bytes, struct bytes))
{
	for (int32_t left = jute_read_count(reader, PAIR_SIZE_MIN); left > 0; left--) {
		struct bytes first = jute_read_ustring(reader);

		add(checkup, first, jute_read_ustring(reader));
	}
}

static struct ensemble_capacity read_capacity(struct jute_reader *reader)
{
	struct ensemble_capacity capacity;

	capacity.bulk_size_max = jute_read_long(reader);
	capacity.size_max = jute_read_long(reader);
	if (capacity.bulk_size_max <= 0 || capacity.size_max < capacity.bulk_size_max ||
	    capacity.size_max > INT64_MAX / 2)
		return (struct ensemble_capacity){0};
	return capacity;
}

static void read_crowds(struct jute_reader *reader, struct ensemble_crowds *crowds)
{
	int32_t limit = jute_read_int(reader);

	crowds->limit = limit > 0 ? limit : 0;
	for (int32_t left = jute_read_count(reader, 2 * sizeof(int32_t)); left > 0; left--) {
		uint16_t tag = (uint16_t)jute_read_int(reader);

		ensemble_add_crowd(crowds, (struct ensemble_crowd){tag, jute_read_int(reader)});
	}
}

static void read_checkup(struct jute_reader *reader, struct ensemble_checkup *checkup)
{
	checkup->freshness = (enum ensemble_freshness)read_enum(reader, ENSEMBLE_FRESHNESS_COUNT);
	if (checkup->freshness == ENSEMBLE_UNREPORTED)
		return;
	read_pairs(reader, checkup, ensemble_add_warning);
	read_pairs(reader, checkup, ensemble_add_setting);
	if (jute_left(reader) > 0)
		checkup->data_check_ms = msec_max(read_age(reader), 0);
	if (jute_left(reader) >= 2 * sizeof(int64_t))
		checkup->capacity = read_capacity(reader);
	if (jute_left(reader) >= 2 * sizeof(int32_t))
		read_crowds(reader, &checkup->crowds);
}

static void read_member(struct jute_reader *outer, struct ensemble_member *member)
{
	struct bytes bytes = jute_read_buffer(outer);
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	member->sid = read_number(&reader);
	member->is_voter = jute_read_boolean(&reader);
	member->role = (enum ensemble_role)read_enum(&reader, ENSEMBLE_ROLE_COUNT);
	member->state = (enum ensemble_state)read_enum(&reader, ENSEMBLE_STATE_COUNT);
	member->obstacle = (enum ensemble_obstacle)read_enum(&reader, ENSEMBLE_OBSTACLE_COUNT);
	member->zxid = read_number(&reader);
	member->lag = read_number(&reader);
	member->contact_ms = read_age(&reader);
	read_text(&reader, member->address, sizeof(member->address));
	read_text(&reader, member->version, sizeof(member->version));
	member->history = read_history(&reader);
	if (jute_left(&reader) > 0)
		read_checkup(&reader, &member->checkup);
	if (reader.error)
		jute_fail(outer);
}

static void read_rows(struct jute_reader *reader, struct ensemble_view *view, size_t *count)
{
	int32_t left = jute_read_count(reader, LENGTH_SIZE);

	if (left > ENSEMBLE_MEMBERS_MAX - (int32_t)ensemble_row_count(view))
		jute_fail(reader);
	for (; left > 0 && !reader->error; left--)
		read_member(reader, add_row(view, ENSEMBLE_NOT_KNOWN, count));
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
	read_rows(&reader, &view, &view.member_count);
	read_rows(&reader, &view, &view.joiner_count);
	if (jute_left(&reader) >= sizeof(view.ensemble_id))
		view.ensemble_id = (uint64_t)jute_read_long(&reader);
	if (reader.error) {
		ensemble_view_release(&view);
		return -EBADMSG;
	}
	*ret_view = view;
	return 0;
}
