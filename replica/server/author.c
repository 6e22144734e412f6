#include "replica/server/author.h"

#include <stdlib.h>

#include "replica/tree/txn.h"
#include "src/base/mem.h"
#include "src/base/utf8.h"
#include "src/zk/caller.h"

enum {
	SLOT_BITS = 10,
	REPEAT_MS = 60000,
	/* A session with larger ids is named in each of its transactions. */
	IDS_KEPT_SIZE_MAX = 4096,
	NAME_SIZE_MAX = 256,
};

/* The last transaction that named the author of a session. */
struct named {
	session_id_t session_id;
	zxid_t zxid;
	msec_t time_ms;
	struct buf ids;
	struct buf caller;
};

/* Sessions that share a slot only cause more names. */
struct authors {
	const struct auth_rules *rules;
	struct buf text;
	struct named slots[1 << SLOT_BITS];
};

struct authors *authors_new(const struct auth_rules *rules)
{
	struct authors *authors = mem_zalloc(sizeof(*authors));

	authors->rules = rules;
	buf_init(&authors->text, AUTHOR_SIZE_MAX);
	for (size_t i = 0; i < 1 << SLOT_BITS; i++) {
		buf_init(&authors->slots[i].ids, IDS_KEPT_SIZE_MAX);
		buf_init(&authors->slots[i].caller, SIZE_MAX); /* zk_caller_read bounds it */
	}
	return authors;
}

void authors_free(struct authors *authors)
{
	if (!authors)
		return;
	for (size_t i = 0; i < 1 << SLOT_BITS; i++) {
		buf_release(&authors->slots[i].ids);
		buf_release(&authors->slots[i].caller);
	}
	buf_release(&authors->text);
	free(authors);
}

/* ---- the text ---- */

/* A digest login without a colon makes the whole password the user's name. */
static bool is_password(const struct auth_rules *rules, const struct auth_id *id, struct bytes user)
{
	struct auth login;
	struct auth_ids ids;
	bool is_same;

	auth_init(&login, bytes_of("", 0));
	(void)auth_add(&login, rules, id->scheme, user); /* a failure adds no id */
	ids = auth_get_ids(&login);
	is_same = bytes_ends_with(ids.encoded, id->id);
	auth_release(&login);
	return is_same;
}

/* Null if the id is left out. */
static struct bytes name_of(const struct auth_rules *rules, const struct auth_id *id)
{
	struct bytes user;

	if (bytes_equal_text(id->scheme, "sasl") || bytes_equal_text(id->scheme, "x509"))
		return id->id;
	if (!bytes_equal_text(id->scheme, "digest"))
		return BYTES_NULL;
	user = auth_user(rules, id);
	return is_password(rules, id, user) ? bytes_of_text("?") : user;
}

/* A name can't pose as several ids, or start a new line in a listing. */
static void append_name(struct buf *text, struct bytes name, char separator)
{
	struct bytes kept = utf8_prefix(name, NAME_SIZE_MAX);

	for (size_t i = 0; i < bytes_size(kept); i++) {
		uint8_t byte = ((const uint8_t *)kept.data)[i];

		if (byte < ' ' || byte == 0x7f || byte == '%' || byte == (uint8_t)separator)
			buf_printf(text, "%%%02X", byte);
		else
			buf_append(text, &byte, 1);
	}
}

static bool find_address(const struct auth_ids *ids, struct auth_id *ret_id)
{
	for (size_t at = 0; auth_ids_next(ids, &at, ret_id);)
		if (bytes_equal_text(ret_id->scheme, "ip") && bytes_size(ret_id->id) > 0)
			return true;
	return false;
}

void author_append_ids(const struct auth_rules *rules, const struct auth_ids *ids, struct buf *text)
{
	const char *separator = "";
	struct auth_id id;

	for (size_t at = 0; !text->error && auth_ids_next(ids, &at, &id);) {
		struct bytes name = bytes_size(id.id) > 0 ? name_of(rules, &id) : BYTES_NULL;

		if (bytes_is_null(name))
			continue;
		buf_printf(text, "%s%.*s:", separator, id.scheme.size,
			   (const char *)id.scheme.data);
		/* A distinguished name has commas, and a CA has vouched for it. */
		append_name(text, name, bytes_equal_text(id.scheme, "x509") ? '\0' : ',');
		separator = ",";
	}
}

/* The text ends where its buffer is full. */
static struct bytes describe(struct authors *authors, const struct auth_ids *ids)
{
	struct buf *text = &authors->text;
	struct auth_id id;

	buf_reset(text);
	if (find_address(ids, &id))
		append_name(text, id.id, ' ');
	buf_append_text(text, " ");
	author_append_ids(authors->rules, ids, text);
	return buf_bytes(text);
}

void author_split(struct bytes author, struct bytes *ret_address, struct bytes *ret_ids)
{
	const char *text = author.data;
	const char *space = bytes_size(author) > 0 ? memchr(text, ' ', bytes_size(author)) : NULL;

	*ret_address = *ret_ids = bytes_of("", 0);
	if (!space)
		return;
	*ret_address = bytes_of(text, (size_t)(space - text));
	*ret_ids = bytes_of(space + 1, bytes_size(author) - bytes_size(*ret_address) - 1);
}

/* ---- signing ---- */

static struct named *slot_of(struct authors *authors, session_id_t id)
{
	return &authors->slots[(uint64_t)id * UINT64_C(0x9e3779b97f4a7c15) >> (64 - SLOT_BITS)];
}

static bool still_holds(const struct named *named, const struct prep_request *request)
{
	return named->session_id == request->session_id && named->zxid != 0 &&
	       request->zxid - named->zxid <= TXN_AUTHOR_DISTANCE_MAX &&
	       request->time_ms >= named->time_ms &&
	       request->time_ms - named->time_ms < REPEAT_MS &&
	       bytes_equal(buf_bytes(&named->ids), request->ids.encoded);
}

static void remember(struct named *named, const struct prep_request *request)
{
	buf_reset(&named->ids);
	buf_reset(&named->caller);
	buf_append(&named->ids, request->ids.encoded.data, bytes_size(request->ids.encoded));
	named->session_id = request->session_id;
	named->zxid = request->zxid;
	named->time_ms = request->time_ms;
}

void authors_sign(struct authors *authors, const struct prep_request *request, size_t size_max,
		  struct buf *txn)
{
	struct named *named = slot_of(authors, request->session_id);
	struct bytes caller = zk_caller_read(request->body);
	struct txn_header header;

	if (request->ids.count <= 0 || txn->size + TXN_TRAILER_SIZE_MIN > size_max ||
	    txn_decode_header(buf_bytes(txn), &header) < 0 || header.type == ZK_OP_ERROR)
		return;
	if (still_holds(named, request) && bytes_equal(buf_bytes(&named->caller), caller)) {
		txn_append_author_distance(txn, (uint32_t)(request->zxid - named->zxid));
	} else if (txn_append_author(txn, describe(authors, &request->ids), size_max)) {
		remember(named, request);
		if (caller.size > 0 && txn_append_caller(txn, caller, size_max))
			buf_append(&named->caller, caller.data, bytes_size(caller));
	}
}
