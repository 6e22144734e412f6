#include "src/zk/grants.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/map.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/base/utf8.h"
#include "src/zk/path.h"

#define SHORT_PREFIX "x509:CN="

enum { SHOWN_SIZE_MAX = 200 };
enum scheme { SCHEME_X509, SCHEME_SASL, SCHEME_DIGEST, SCHEME_USER, SCHEME_COUNT };

struct row {
	struct zk_grant grant;
	const struct row *above; /* the nearest row of the identity with a shorter, covering path */
	enum zk_right greatest;  /* of this row, and of all that cover its path */
};

struct zk_grantee {
	struct map_entry by_id;
	struct bytes identity;
	const struct row *rows;
	size_t count;
	size_t rank_count; /* So many of the first rows have no path. */
	uint64_t hash;
};

struct zk_grants {
	size_t refs;
	char *text;
	struct row *rows;
	size_t count;
	struct zk_grantee *grantees;
	size_t grantee_count;
	struct map by_id[SCHEME_COUNT];
};

/* ---- one row ---- */

static const char *const right_names[] = {
	[ZK_RIGHT_NONE] = "none",     [ZK_RIGHT_PASS] = "pass",
	[ZK_RIGHT_READ] = "read",     [ZK_RIGHT_REGISTER] = "register",
	[ZK_RIGHT_WRITE] = "write",   [ZK_RIGHT_ADMIN] = "admin",
	[ZK_RIGHT_MEMBER] = "member", [ZK_RIGHT_REVOKED] = "revoked",
};

const char *zk_right_name(enum zk_right right)
{
	return right_names[right];
}

enum zk_right zk_right_of(struct bytes name)
{
	for (enum zk_right right = ZK_RIGHT_READ; right <= ZK_RIGHT_REVOKED; right++)
		if (bytes_equal_text(name, right_names[right]))
			return right;
	return ZK_RIGHT_NONE;
}

/* Remove and return the text before the first separator, or all of it. */
static struct bytes take_until(struct bytes *text, char separator)
{
	const char *begin = bytes_size(*text) > 0 ? text->data : "";
	const char *end = memchr(begin, separator, bytes_size(*text));
	size_t size = end ? (size_t)(end - begin) : bytes_size(*text);
	size_t taken_size = size + (end != NULL);

	*text = bytes_of(begin + taken_size, bytes_size(*text) - taken_size);
	return bytes_of(begin, size);
}

static bool is_printable(struct bytes text)
{
	const uint8_t *letters = text.data;

	for (size_t at = 0; at < bytes_size(text); at++)
		if (letters[at] < ' ' || letters[at] == 0x7f)
			return false;
	return utf8_is_valid(text);
}

static bool is_uid(struct bytes id)
{
	const char *digits = id.data;

	for (size_t at = 0; at < bytes_size(id); at++)
		if (digits[at] < '0' || digits[at] > '9')
			return false;
	return digits[0] != '0' || bytes_size(id) == 1;
}

/* Return SCHEME_COUNT for any other. */
static enum scheme scheme_of(struct bytes name)
{
	if (bytes_equal_text(name, "x509"))
		return SCHEME_X509;
	if (bytes_equal_text(name, "sasl"))
		return SCHEME_SASL;
	if (bytes_equal_text(name, "digest"))
		return SCHEME_DIGEST;
	return bytes_equal_text(name, "user") ? SCHEME_USER : SCHEME_COUNT;
}

static bool is_identity(struct bytes id)
{
	enum scheme scheme = scheme_of(take_until(&id, ':'));

	if (scheme == SCHEME_COUNT || bytes_size(id) == 0)
		return false;
	if (scheme != SCHEME_DIGEST)
		return scheme != SCHEME_USER || is_uid(id);
	(void)take_until(&id, ':'); /* Anybody can log in with the user's name. */
	return bytes_size(id) > 0;
}

static int refuse(struct error *ret_error, struct bytes field, const char *phrase)
{
	struct bytes shown = utf8_prefix(field, SHOWN_SIZE_MAX);

	if (!is_printable(field))
		return error_set(ret_error, -EINVAL,
				 "a field has a control character, such as the CR of a Windows "
				 "file, or is not UTF-8");
	return error_set(ret_error, -EINVAL, "'%.*s' %s", (int)bytes_size(shown),
			 (const char *)shown.data, phrase);
}

int zk_grant_check(const struct zk_grant *grant, struct error *ret_error)
{
	if (!is_printable(grant->identity) || !is_identity(grant->identity))
		return refuse(ret_error, grant->identity,
			      "is not x509:SUBJECT, sasl:USER, digest:USER:HASH or user:UID");
	if (!zk_right_has_path(grant->right))
		return bytes_size(grant->path) == 0
			       ? 0
			       : error_set(ret_error, -EINVAL, "%s takes no path",
					   zk_right_name(grant->right));
	if (bytes_size(grant->path) == 0)
		return error_set(ret_error, -EINVAL, "%s needs a path",
				 zk_right_name(grant->right));
	if (!zk_path_is_valid(grant->path))
		return refuse(ret_error, grant->path, "is not a valid path");
	if (zk_path_is_system(grant->path) && grant->right != ZK_RIGHT_READ)
		return refuse(ret_error, grant->path, "can be changed only with the right admin");
	return 0;
}

void zk_grant_write(struct buf *text, const struct zk_grant *grant)
{
	buf_append(text, grant->identity.data, bytes_size(grant->identity));
	buf_printf(text, "\t%s", zk_right_name(grant->right));
	if (zk_right_has_path(grant->right)) {
		buf_append_text(text, "\t");
		buf_append(text, grant->path.data, bytes_size(grant->path));
	}
	buf_append_text(text, "\n");
}

static bool has_colon(struct bytes text)
{
	return bytes_size(text) > 0 && memchr(text.data, ':', bytes_size(text));
}

static bool has_attribute(struct bytes name)
{
	return bytes_begins_with(name, bytes_of_text("CN="));
}

void zk_grants_append_identity(struct buf *identity, struct bytes name)
{
	if (bytes_size(name) > 0 && !has_colon(name))
		buf_append_text(identity, has_attribute(name) ? "x509:" : SHORT_PREFIX);
	buf_append(identity, name.data, bytes_size(name));
}

struct bytes zk_grants_name_of(struct bytes identity)
{
	struct bytes name = identity;

	if (!bytes_begins_with(identity, bytes_of_text(SHORT_PREFIX)))
		return identity;
	(void)take_until(&name, '='); /* That is the prefix. */
	return bytes_size(name) == 0 || has_colon(name) || has_attribute(name) ? identity : name;
}

/* Append the rows of the right at *at, and advance past its paths. */
static int write_right(struct buf *text, struct bytes identity, const char *const **at,
		       const char *const *end, struct error *ret_error)
{
	struct zk_grant grant = {identity, zk_right_of(bytes_of_text(*(*at)++)), bytes_of("", 0)};

	do {
		if (*at < end && ***at == '/')
			grant.path = bytes_of_text(*(*at)++);
		if (zk_grant_check(&grant, ret_error) < 0)
			return -EINVAL;
		zk_grant_write(text, &grant);
	} while (*at < end && ***at == '/');
	return 0;
}

static bool is_right(const char *const *at, const char *const *end)
{
	return at < end && zk_right_of(bytes_of_text(*at)) != ZK_RIGHT_NONE;
}

int zk_grants_write_words(struct buf *text, const char *const *words, size_t count,
			  struct error *ret_error)
{
	const char *const *end = words + count;
	struct buf identity;
	int error = 0;

	buf_init(&identity, SIZE_MAX);
	while (!error && words < end) {
		struct bytes name = bytes_of_text(*words++);

		buf_reset(&identity);
		zk_grants_append_identity(&identity, name);
		if (!is_right(words, end))
			error = refuse(
				ret_error, name,
				"must be followed by read, register, write, admin or member");
		while (!error && is_right(words, end))
			error = write_right(text, buf_bytes(&identity), &words, end, ret_error);
	}
	buf_release(&identity);
	return error;
}

/* ---- the mark ---- */

struct zk_acls zk_grants_mark(void)
{
	static const char encoded[] = "\0\0\0\0"
				      "\0\0\0\013" ZK_GRANTS_SCHEME "\0\0\0\0";

	static_assert(sizeof(ZK_GRANTS_SCHEME) - 1 == 013);
	return (struct zk_acls){.count = 1, .encoded = bytes_of(encoded, sizeof(encoded) - 1)};
}

struct bytes zk_grants_find_mark(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if (bytes_equal_text(acl.scheme, ZK_GRANTS_SCHEME))
			return acl.id;
	return BYTES_NULL;
}

/* ---- parsing ---- */

/* In this order, a path is followed directly by all paths below it. */
static int compare_paths(struct bytes a, struct bytes b)
{
	const uint8_t *a_bytes = a.data, *b_bytes = b.data;
	size_t size = (size_t)number_min((int64_t)bytes_size(a), (int64_t)bytes_size(b));

	for (size_t at = 0; at < size; at++)
		if (a_bytes[at] != b_bytes[at])
			return (a_bytes[at] == '/' ? -1 : a_bytes[at]) -
			       (b_bytes[at] == '/' ? -1 : b_bytes[at]);
	return (bytes_size(a) > size) - (bytes_size(b) > size);
}

static int compare_rows(const void *a_row, const void *b_row)
{
	const struct zk_grant *a = a_row, *b = b_row;
	int order = bytes_compare(a->identity, b->identity);

	if (order == 0)
		order = compare_paths(a->path, b->path);
	return order != 0 ? order : (int)a->right - (int)b->right;
}

static int read_row(struct bytes line, struct zk_grant *ret_grant, struct error *ret_error)
{
	struct bytes identity = take_until(&line, '\t');
	struct bytes right = take_until(&line, '\t');

	*ret_grant = (struct zk_grant){identity, zk_right_of(right), line};
	if (bytes_size(right) == 0)
		return refuse(ret_error, identity, "is not followed by a tab and a right");
	if (ret_grant->right == ZK_RIGHT_NONE)
		return refuse(ret_error, right, "is not read, register, write, admin or member");
	return zk_grant_check(ret_grant, ret_error);
}

static int read_rows(struct zk_grants *grants, struct bytes text, struct error *ret_error)
{
	size_t capacity = 0;

	for (size_t number = 1; bytes_size(text) > 0; number++) {
		struct bytes line = take_until(&text, '\n');
		struct zk_grant grant;

		if (bytes_size(line) == 0)
			continue;
		if (read_row(line, &grant, ret_error) < 0)
			return error_set(ret_error, -EINVAL, "line %zu: %s", number,
					 ret_error->text);
		grants->rows =
			mem_grow(grants->rows, grants->count, &capacity, sizeof(*grants->rows));
		grants->rows[grants->count++] = (struct row){.grant = grant};
	}
	return 0;
}

/* Return the nearest row that covers the path. It is this row, or one above it. */
static const struct row *find_covering(const struct row *row, struct bytes path)
{
	while (row && !zk_path_is_within(path, row->grant.path))
		row = row->above;
	return row;
}

static void add_row(struct zk_grantee *grantee, struct row *row)
{
	const uint64_t key[2] = {grantee->hash, row->grant.right};
	bool follows_path = grantee->count > grantee->rank_count;
	const struct row *covering = follows_path ? find_covering(row - 1, row->grant.path) : NULL;
	bool repeats_path = covering && bytes_equal(covering->grant.path, row->grant.path);

	row->above = repeats_path ? covering->above : covering;
	row->greatest = covering && covering->greatest > row->grant.right ? covering->greatest
									  : row->grant.right;
	grantee->hash = siphash(key, row->grant.path.data, bytes_size(row->grant.path));
	grantee->rank_count += !zk_right_has_path(row->grant.right);
	grantee->count++;
}

static void index_rows(struct zk_grants *grants)
{
	struct zk_grantee *grantee = NULL;

	qsort(grants->rows, grants->count, sizeof(*grants->rows), compare_rows);
	grants->grantees = mem_alloc(grants->count * sizeof(*grants->grantees));
	for (struct row *row = grants->rows; row < grants->rows + grants->count; row++) {
		if (!grantee || !bytes_equal(grantee->identity, row->grant.identity)) {
			struct bytes id = row->grant.identity;
			enum scheme scheme = scheme_of(take_until(&id, ':'));

			grantee = &grants->grantees[grants->grantee_count++];
			*grantee =
				(struct zk_grantee){.identity = row->grant.identity, .rows = row};
			map_insert(&grants->by_id[scheme], &grantee->by_id, id);
		}
		add_row(grantee, row);
	}
}

struct zk_grants *zk_grants_parse(struct bytes text, struct error *ret_error)
{
	struct zk_grants *grants = mem_alloc(sizeof(*grants));
	size_t size = bytes_size(text);

	*grants = (struct zk_grants){.refs = 1, .text = mem_dup(size > 0 ? text.data : "", size)};
	for (enum scheme scheme = 0; scheme < SCHEME_COUNT; scheme++)
		map_init(&grants->by_id[scheme]);
	if (read_rows(grants, bytes_of(grants->text, size), ret_error) < 0) {
		zk_grants_unref(grants);
		return NULL;
	}
	if (grants->count > 0)
		index_rows(grants);
	return grants;
}

struct zk_grants *zk_grants_ref(struct zk_grants *grants)
{
	if (grants)
		grants->refs++;
	return grants;
}

void zk_grants_unref(struct zk_grants *grants)
{
	if (!grants || --grants->refs > 0)
		return;
	for (enum scheme scheme = 0; scheme < SCHEME_COUNT; scheme++)
		map_release(&grants->by_id[scheme]);
	free(grants->grantees);
	free(grants->rows);
	free(grants->text);
	free(grants);
}

/* ---- lookups ---- */

struct bytes zk_grants_text(const struct zk_grants *grants)
{
	return bytes_of_text(grants->text);
}

const struct zk_grant *zk_grants_at(const struct zk_grants *grants, size_t at)
{
	return at < grants->count ? &grants->rows[at].grant : NULL;
}

const struct zk_grantee *zk_grants_find(const struct zk_grants *grants, struct bytes scheme,
					struct bytes id)
{
	enum scheme known = scheme_of(scheme);
	struct map_entry *entry = known < SCHEME_COUNT && !bytes_is_null(id)
					  ? map_find(&grants->by_id[known], id)
					  : NULL;

	return entry ? map_item(entry, struct zk_grantee, by_id) : NULL;
}

const struct zk_grantee *zk_grants_find_identity(const struct zk_grants *grants,
						 struct bytes identity)
{
	struct bytes scheme = take_until(&identity, ':');

	return zk_grants_find(grants, scheme, identity);
}

enum zk_right zk_grants_rank_of(const struct zk_grants *grants, struct bytes identity)
{
	const struct zk_grantee *grantee = zk_grants_find_identity(grants, identity);

	return grantee ? zk_grantee_rank(grantee) : ZK_RIGHT_NONE;
}

enum zk_right zk_grants_greatest_right(const struct zk_grants *grants, struct bytes path)
{
	enum zk_right greatest = ZK_RIGHT_NONE;

	for (size_t at = 0; at < grants->grantee_count; at++) {
		enum zk_right right = zk_grantee_rank(&grants->grantees[at]);

		if (right == ZK_RIGHT_NONE)
			right = zk_grantee_right_at(&grants->grantees[at], path);
		if (right > greatest)
			greatest = right;
	}
	return greatest == ZK_RIGHT_REVOKED ? ZK_RIGHT_NONE : greatest;
}

const struct zk_grant *zk_grantee_at(const struct zk_grantee *grantee, size_t at)
{
	return at < grantee->count ? &grantee->rows[at].grant : NULL;
}

enum zk_right zk_grantee_rank(const struct zk_grantee *grantee)
{
	return grantee->rank_count > 0 ? grantee->rows[grantee->rank_count - 1].grant.right
				       : ZK_RIGHT_NONE;
}

uint64_t zk_grantee_hash(const struct zk_grantee *grantee)
{
	return grantee->hash;
}

enum zk_right zk_grantee_right_at(const struct zk_grantee *grantee, struct bytes path)
{
	const struct zk_grant *ignored;

	return zk_grantee_search(grantee, path, &ignored);
}

enum zk_right zk_grantee_search(const struct zk_grantee *grantee, struct bytes path,
				const struct zk_grant **ret_row)
{
	size_t low = grantee->rank_count, high = grantee->count;
	const struct row *covering;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (compare_paths(grantee->rows[middle].grant.path, path) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	covering = low > grantee->rank_count ? find_covering(&grantee->rows[low - 1], path) : NULL;
	if (covering) {
		*ret_row = &covering->grant;
		return covering->greatest;
	}
	return low < grantee->count && zk_path_is_within(grantee->rows[low].grant.path, path)
		       ? ZK_RIGHT_PASS
		       : ZK_RIGHT_NONE;
}
