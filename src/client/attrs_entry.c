#include "src/client/attrs_entry.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "src/base/mem.h"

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

static bool parse_narrowing(struct bytes text, struct narrowing *ret_narrowing)
{
	uint64_t perms, added, aversion;

	if (!parse_number(take_until(&text, '.'), 10, ZK_PERM_ALL, &perms) ||
	    !parse_number(take_until(&text, '.'), 2, 1, &added) ||
	    text.size != ATTRS_AVERSION_DIGITS || !parse_number(text, 16, UINT32_MAX, &aversion))
		return false;
	*ret_narrowing = (struct narrowing){(int32_t)(uint32_t)aversion, (uint8_t)perms, added};
	return true;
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
	} else if (bytes_equal_text(key, "private")) {
		is_valid = parse_narrowing(value, &attrs->narrowing);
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
	const struct narrowing *narrowing = &attrs->narrowing;
	struct buf text;
	size_t size;

	if (!attrs->has && !narrowing->world_perms)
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
	if (narrowing->world_perms)
		buf_printf(&text, ";private=%d.%d.%08" PRIx32, narrowing->world_perms,
			   narrowing->has_added, (uint32_t)narrowing->aversion);
	ASSERT(!text.error);
	size = text.size;
	memcpy(ret_text, text.data, size);
	buf_release(&text);
	return bytes_of(ret_text, size);
}

/* ---- modes ---- */

mode_t attrs_usual_mode(enum attrs_type type)
{
	return type == ATTRS_DIR ? 0755 : 0644;
}

bool attrs_are_private(const struct attrs *attrs)
{
	mode_t needed = attrs->type == ATTRS_DIR ? S_IROTH | S_IXOTH : S_IROTH;

	return (attrs->has & ATTRS_MODE) && (attrs->mode & needed) != needed;
}

/* ---- the entry in an ACL ---- */

static struct bytes user_of(struct bytes id)
{
	const char *colon = memchr(id.data, ':', bytes_size(id));

	return colon ? bytes_of(id.data, (size_t)(colon - (const char *)id.data)) : id;
}

struct bytes attrs_text_of(const struct zk_acls *acls)
{
	struct zk_acl acl;

	return zk_acls_find_attrs(acls, &acl) ? user_of(acl.id) : BYTES_NULL;
}

bool attrs_read(const struct zk_acls *acls, int32_t aversion, struct attrs *ret_attrs)
{
	struct bytes text = attrs_text_of(acls);
	struct attrs attrs = {0};
	bool is_valid = bytes_is_null(text) || attrs_parse(text, &attrs);

	if (attrs.narrowing.aversion != aversion)
		attrs.narrowing = (struct narrowing){0};
	attrs.is_protected =
		!(attrs.narrowing.world_perms & ZK_PERM_READ) && !zk_acls_are_public(acls);
	*ret_attrs = attrs;
	return is_valid;
}

size_t attrs_find_narrowing(const struct zk_acls *acls, int32_t aversion)
{
	static const char key[] = ";private=";
	struct bytes text = attrs_text_of(acls);
	const char *field;
	struct attrs attrs;

	if (!attrs_read(acls, aversion, &attrs) || !attrs.narrowing.world_perms)
		return 0;
	field = memmem(text.data, bytes_size(text), key, strlen(key));
	text = bytes_of(field + 1,
			bytes_size(text) - (size_t)(field + 1 - (const char *)text.data));
	text = take_until(&text, ';');
	return (size_t)((const char *)text.data - (const char *)acls->encoded.data) +
	       bytes_size(text) - ATTRS_AVERSION_DIGITS;
}

void attrs_renew_narrowing(struct buf *encoded, size_t at, uint32_t aversion)
{
	char digits[ATTRS_AVERSION_DIGITS + 1];

	(void)snprintf(digits, sizeof(digits), "%08" PRIx32, aversion); /* it fits */
	memcpy(encoded->data + at, digits, ATTRS_AVERSION_DIGITS);
}

struct zk_acls attrs_join_text(const struct zk_acls *acls, struct bytes text, struct buf *memory)
{
	struct zk_acl acl;
	int32_t count = 0;
	char *id;

	buf_reset(memory);
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (zk_acl_holds_attrs(&acl))
			continue;
		zk_acl_write(memory, &acl);
		count++;
	}
	if (!bytes_is_null(text)) {
		/* Stored entries end so. ":x" would look like a masked hash. */
		id = mem_printf("%.*s:0", text.size, (const char *)text.data);
		zk_acl_write(memory,
			     &(struct zk_acl){0, bytes_of_text("digest"), bytes_of_text(id)});
		count++;
		free(id);
	}
	return (struct zk_acls){count, buf_bytes(memory)};
}

struct zk_acls attrs_join(const struct zk_acls *acls, const struct attrs *attrs, struct buf *memory)
{
	char text[ATTRS_TEXT_SIZE_MAX];

	return attrs_join_text(acls, attrs_format(attrs, text), memory);
}
