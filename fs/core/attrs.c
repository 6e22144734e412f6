#include "fs/core/attrs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "fs/core/options.h"
#include "src/zk/stamp.h"

enum { MODE_MAX = 07777, NANOSECOND_DIGITS = 9 };

static const char *const type_names[] = {"file", "dir", "link"};

/* ---- the text ---- */

/* Take the bytes before the first separator, or all. rest is null after the last part. */
static struct bytes take_until(struct bytes *rest, char separator)
{
	const char *end = rest->size > 0 ? memchr(rest->data, separator, bytes_size(*rest)) : NULL;
	struct bytes part = *rest;

	*rest = BYTES_NULL;
	if (!end)
		return part;
	*rest = bytes_of(end + 1, bytes_size(part) - (size_t)(end + 1 - (const char *)part.data));
	return bytes_of(part.data, (size_t)(end - (const char *)part.data));
}

static bool parse_number(struct bytes text, unsigned base, uint64_t max, uint64_t *ret_number)
{
	static const char digits[] = "0123456789abcdef";
	uint64_t number = 0;

	for (int32_t i = 0; i < text.size; i++) {
		const char *digit = memchr(digits, ((const char *)text.data)[i], base);

		if (!digit || number > (max - (uint64_t)(digit - digits)) / base)
			return false;
		number = number * base + (uint64_t)(digit - digits);
	}
	*ret_number = number;
	return text.size > 0;
}

/* The two members of a timespec: before 1970, the nanoseconds still count forwards. */
static bool parse_time(struct bytes text, struct timespec *ret_time)
{
	struct bytes whole = take_until(&text, '.');
	bool is_negative = whole.size > 0 && *(const char *)whole.data == '-';
	uint64_t seconds;
	uint64_t nanoseconds;

	if (is_negative)
		whole = bytes_of((const char *)whole.data + 1, bytes_size(whole) - 1);
	if (!parse_number(whole, 10, (uint64_t)INT64_MAX + is_negative, &seconds) ||
	    text.size != NANOSECOND_DIGITS || !parse_number(text, 10, UINT32_MAX, &nanoseconds))
		return false;
	ret_time->tv_sec = (time_t)(is_negative ? 0 - seconds : seconds);
	ret_time->tv_nsec = (long)nanoseconds;
	return true;
}

static bool parse_type(struct bytes text, enum attrs_type *ret_type)
{
	for (size_t i = 0; i < sizeof(type_names) / sizeof(*type_names); i++) {
		if (bytes_equal_text(text, type_names[i])) {
			*ret_type = (enum attrs_type)i;
			return true;
		}
	}
	return false;
}

static bool parse_field(struct attrs *attrs, struct bytes key, struct bytes value)
{
	uint64_t number = 0;
	unsigned field = 0;
	bool is_valid = key.size > 0 && !bytes_is_null(value);

	if (bytes_equal_text(key, "type")) {
		field = ATTRS_TYPE;
		is_valid = parse_type(value, &attrs->type);
	} else if (bytes_equal_text(key, "mode")) {
		field = ATTRS_MODE;
		is_valid = parse_number(value, 8, MODE_MAX, &number);
		attrs->mode = (mode_t)number;
	} else if (bytes_equal_text(key, "uid")) {
		field = ATTRS_UID;
		is_valid = parse_number(value, 10, UINT32_MAX - 1, &number);
		attrs->uid = (uid_t)number;
	} else if (bytes_equal_text(key, "gid")) {
		field = ATTRS_GID;
		is_valid = parse_number(value, 10, UINT32_MAX - 1, &number);
		attrs->gid = (gid_t)number;
	} else if (bytes_equal_text(key, "mtime")) {
		field = ATTRS_MTIME;
		is_valid = parse_time(value, &attrs->mtime);
	} else if (bytes_equal_text(key, "stamp")) {
		is_valid = parse_number(value, 16, UINT64_MAX, &attrs->stamp);
	} else if (bytes_equal_text(key, "ctime")) {
		field = ATTRS_CTIME;
		is_valid = parse_number(value, 10, INT64_MAX, &number);
		attrs->ctime_ms = (msec_t)number;
	}
	if (attrs->has & field)
		return false;
	attrs->has |= field;
	return is_valid;
}

bool attrs_parse(struct bytes text, struct attrs *ret_attrs)
{
	struct attrs attrs = {0};

	if (!bytes_equal_text(take_until(&text, ';'), "zkfs=1"))
		return false;
	while (!bytes_is_null(text)) {
		struct bytes value = take_until(&text, ';');
		struct bytes key = take_until(&value, '=');

		if (!parse_field(&attrs, key, value))
			return false;
	}
	*ret_attrs = attrs;
	return true;
}

struct bytes attrs_format(const struct attrs *attrs, char ret_text[ATTRS_TEXT_SIZE_MAX])
{
	struct buf text;
	size_t size;

	if (!attrs->has)
		return BYTES_NULL;
	buf_init(&text, ATTRS_TEXT_SIZE_MAX);
	buf_append_text(&text, "zkfs=1");
	if (attrs->has & ATTRS_TYPE)
		buf_printf(&text, ";type=%s", type_names[attrs->type]);
	if (attrs->has & ATTRS_MODE)
		buf_printf(&text, ";mode=%04o", (unsigned)attrs->mode);
	if (attrs->has & ATTRS_UID)
		buf_printf(&text, ";uid=%u", (unsigned)attrs->uid);
	if (attrs->has & ATTRS_GID)
		buf_printf(&text, ";gid=%u", (unsigned)attrs->gid);
	if (attrs->has & ATTRS_MTIME)
		buf_printf(&text, ";mtime=%" PRId64 ".%09ld;stamp=%016" PRIx64,
			   (int64_t)attrs->mtime.tv_sec, attrs->mtime.tv_nsec, attrs->stamp);
	if (attrs->has & ATTRS_CTIME)
		buf_printf(&text, ";ctime=%" PRId64, attrs->ctime_ms);
	ASSERT(!text.error);
	size = text.size;
	memcpy(ret_text, text.data, size);
	buf_release(&text);
	return bytes_of(ret_text, size);
}

/* ---- the entry in an ACL ---- */

struct zk_acls attrs_join(const struct zk_acls *acls, const struct attrs *attrs, struct buf *memory)
{
	char text[ATTRS_TEXT_SIZE_MAX];

	return attrs_join_text(acls, attrs_format(attrs, text), memory);
}

/* ---- values ---- */

void attrs_merge(struct attrs *attrs, const struct attrs *from)
{
	if (from->has & ATTRS_TYPE)
		attrs->type = from->type;
	if (from->has & ATTRS_MODE)
		attrs->mode = from->mode;
	if (from->has & ATTRS_UID)
		attrs->uid = from->uid;
	if (from->has & ATTRS_GID)
		attrs->gid = from->gid;
	if (from->has & ATTRS_MTIME) {
		attrs->mtime = from->mtime;
		attrs->stamp = from->stamp;
	}
	if (from->has & ATTRS_CTIME)
		attrs->ctime_ms = from->ctime_ms;
	attrs->has |= from->has;
}

unsigned attrs_differences(const struct attrs *a, const struct attrs *b)
{
	bool is_same_time =
		a->mtime.tv_sec == b->mtime.tv_sec && a->mtime.tv_nsec == b->mtime.tv_nsec;
	unsigned values =
		(a->type != b->type ? ATTRS_TYPE : 0u) | (a->mode != b->mode ? ATTRS_MODE : 0u) |
		(a->uid != b->uid ? ATTRS_UID : 0u) | (a->gid != b->gid ? ATTRS_GID : 0u) |
		(is_same_time ? 0u : ATTRS_MTIME) | (a->ctime_ms != b->ctime_ms ? ATTRS_CTIME : 0u);

	return (a->has ^ b->has) | (a->has & values);
}

/* A file becomes a directory when it gets a child, and the data of a directory is a file. */
static mode_t stored_mode_as(const struct attrs *stored, enum attrs_type type)
{
	bool was_dir = stored->type == ATTRS_DIR;

	if (!(stored->has & ATTRS_TYPE) || stored->type == type)
		return stored->mode;
	if (type != ATTRS_DIR && was_dir)
		return stored->mode & 0666;
	/* The mode 0777 of a link protects nothing, and must not let everybody write. */
	if (stored->type == ATTRS_LINK)
		return stored->mode & (type == ATTRS_DIR ? 0755 : 0644);
	return (stored->mode & 0777) | (stored->mode & 0444) >> 2;
}

struct attrs attrs_shown(const struct attrs *stored, enum attrs_type type,
			 const struct fs_options *options)
{
	struct attrs shown = {
		.has = ATTRS_ACCESS,
		.type = type,
		.mode = type == ATTRS_DIR ? options->dir_mode : options->file_mode,
		.uid = options->uid,
		.gid = options->gid,
	};

	if (stored->has & ATTRS_MODE)
		shown.mode =
			stored_mode_as(stored, type) & (options->posix ? MODE_MAX : shown.mode);
	if (options->posix && (stored->has & ATTRS_UID))
		shown.uid = stored->uid;
	if (options->posix && (stored->has & ATTRS_GID))
		shown.gid = stored->gid;
	return shown;
}

mode_t attrs_without_setuid(mode_t mode)
{
	return mode & ~(mode_t)(mode & S_IXGRP ? S_ISUID | S_ISGID : S_ISUID);
}

bool attrs_add_readers(const struct attrs *from, const struct attrs *to)
{
	/* The owner of a file is taken for a member of its group. */
	bool group_reads = (from->mode & 0040) && from->gid == to->gid;

	if (from->mode & 0004)
		return false;
	if (to->mode & 0004)
		return true;
	return !group_reads && ((to->mode & 0040) || (to->uid != from->uid && to->uid != 0));
}

/* ---- mtimes ---- */

void attrs_stamp(struct attrs *attrs, const struct zk_stat *stat, bool is_dir)
{
	attrs->stamp = zk_stamp_of(stat, is_dir);
}

void attrs_stamp_new(struct attrs *attrs, struct bytes path, size_t size, size_t child_count)
{
	attrs->stamp = zk_stamp_ahead(path, size, 0, child_count);
}

void attrs_stamp_next(struct attrs *attrs, struct bytes path, size_t size, int32_t version)
{
	attrs->stamp = zk_stamp_ahead(path, size, version, 0);
}

bool attrs_mtime_holds(const struct attrs *attrs, struct bytes path, const struct zk_stat *stat,
		       bool is_dir)
{
	return (attrs->has & ATTRS_MTIME) && zk_stamp_holds(attrs->stamp, path, stat, is_dir);
}
