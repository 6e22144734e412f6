#include "fs/names/xattr.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "fs/base/reply.h"
#include "fs/core/place.h"
#include "fs/events/change.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/lock/lock.h"
#include "fs/names/gone.h"
#include "fs/request/credentials.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/mount_table.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* XATTR_SIZE_MAX of the kernel. */
enum { XATTR_VALUE_SIZE_MAX = 64 << 10 };

static const char prefix[] = "user.zk.";

/* ---- values ---- */

static void print_zxid(struct buf *buf, int64_t number)
{
	buf_printf(buf, "0x%" PRIx64, (uint64_t)number);
}

static void print_number(struct buf *buf, int64_t number)
{
	buf_printf(buf, "%" PRId64, number);
}

/* Print a time like Java's Date, and so zkCli. */
static void print_date(struct buf *buf, msec_t time_ms)
{
	time_t seconds = (time_t)(time_ms / 1000);
	char text[64];
	struct tm tm;

	if (!localtime_r(&seconds, &tm) ||
	    strftime(text, sizeof(text), "%a %b %d %H:%M:%S %Z %Y", &tm) == 0)
		text[0] = '\0';
	buf_append_text(buf, text);
}

static void print_line(struct buf *buf, const char *key, void (*print)(struct buf *, int64_t),
		       int64_t value)
{
	buf_printf(buf, "%s = ", key);
	print(buf, value);
	buf_append(buf, "\n", 1);
}

/* Print a Stat like zkCli (StatPrinter). */
static void print_stat(struct buf *buf, const struct zk_stat *stat)
{
	print_line(buf, "cZxid", print_zxid, stat->czxid);
	print_line(buf, "ctime", print_date, stat->ctime);
	print_line(buf, "mZxid", print_zxid, stat->mzxid);
	print_line(buf, "mtime", print_date, stat->mtime);
	print_line(buf, "pZxid", print_zxid, stat->pzxid);
	print_line(buf, "cversion", print_number, stat->cversion);
	print_line(buf, "dataVersion", print_number, stat->version);
	print_line(buf, "aclVersion", print_number, stat->aversion);
	print_line(buf, "ephemeralOwner", print_zxid, stat->ephemeral_owner);
	print_line(buf, "dataLength", print_number, stat->data_length);
	buf_printf(buf, "numChildren = %" PRId32, stat->num_children);
}

/* Print one field of a Stat; false: there is no such attribute. */
static bool print_field(struct buf *buf, const char *name, const struct zk_stat *stat)
{
	const struct {
		const char *name;
		void (*print)(struct buf *, int64_t);
		int64_t value;
	} fields[] = {
		{"czxid", print_zxid, stat->czxid},
		{"mzxid", print_zxid, stat->mzxid},
		{"pzxid", print_zxid, stat->pzxid},
		{"ctime", print_number, stat->ctime},
		{"mtime", print_number, stat->mtime},
		{"version", print_number, stat->version},
		{"cversion", print_number, stat->cversion},
		{"aversion", print_number, stat->aversion},
		{"ephemeralOwner", print_zxid, stat->ephemeral_owner},
		{"dataLength", print_number, stat->data_length},
		{"numChildren", print_number, stat->num_children},
	};

	if (strcmp(name, "stat") == 0) {
		print_stat(buf, stat);
		return true;
	}
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
		if (strcmp(name, fields[i].name) == 0) {
			fields[i].print(buf, fields[i].value);
			return true;
		}
	}
	return false;
}

struct journal_query {
	uint64_t position, proof; /* the ticket */
	uint64_t since;           /* 0 if it is left out */
};

/* Parse ".NUMBER", and advance *at past it. */
static bool take_number(const char **at, uint64_t *ret_number)
{
	char *end;

	if (**at != '.' || !isdigit((uint8_t)(*at)[1]))
		return false;
	*ret_number = strtoull(*at + 1, &end, 10);
	*at = end;
	return true;
}

/* Parse "journal.POSITION.PROOF[.SINCE]". */
static bool parse_query(const char *name, struct journal_query *ret_query)
{
	static const char start[] = "journal";
	struct journal_query query = {0};

	if (strncmp(name, start, strlen(start)) != 0)
		return false;
	name += strlen(start);
	if (!take_number(&name, &query.position) || !take_number(&name, &query.proof))
		return false;
	(void)take_number(&name, &query.since); /* it is optional */
	if (*name != '\0')
		return false;
	*ret_query = query;
	return true;
}

static bool is_name(const char *name)
{
	static const struct zk_stat none;
	struct journal_query query;
	struct buf buf;
	bool is;

	if (strcmp(name, "path") == 0 || strcmp(name, "acl") == 0 || strcmp(name, "holders") == 0 ||
	    strcmp(name, "connection") == 0 || strcmp(name, "mount_namespace") == 0 ||
	    strcmp(name, "journal") == 0 || parse_query(name, &query))
		return true;
	buf_init(&buf, XATTR_VALUE_SIZE_MAX);
	is = print_field(&buf, name, &none);
	buf_release(&buf);
	return is;
}

/* ---- the state of one operation ---- */

enum action { ACTION_GET, ACTION_SET_ACL, ACTION_REMOVE_DATA };

struct op {
	struct request *request;
	struct node *node;
	enum action action;
	char *name;       /* without the prefix */
	size_t size;      /* of the caller's buffer; 0: only the size is wanted */
	struct buf value; /* ACTION_GET */
	int tries;
	char *text;                             /* ACTION_SET_ACL */
	struct caller_credentials *credentials; /* ACTION_SET_ACL */
};

static struct op *op_begin(struct request *request, struct node *node, enum action action,
			   const char *name)
{
	struct op *op = mem_zalloc(sizeof(*op));

	op->request = request_hold(request);
	op->node = request_follow(request, node);
	op->action = action;
	op->name = mem_strdup(name);
	buf_init(&op->value, XATTR_VALUE_SIZE_MAX);
	node_hold(op->node);
	return op;
}

static void op_end(struct op *op)
{
	struct request *request = op->request;

	node_drop(request->fs->nodes, op->node);
	request_drop(request);
	buf_release(&op->value);
	free(op->name);
	free(op->text);
	free(op->credentials);
	free(op);
}

static void op_fail(struct op *op, int error)
{
	request_reply_error(op->request, error);
	op_end(op);
}

static struct bytes op_path(const struct op *op)
{
	return bytes_of_text(op->node->path);
}

static void op_answer(struct op *op, const struct buf *value)
{
	if (op->size > 0 && value->error)
		request_reply_error(op->request, ERANGE);
	else
		request_reply_xattr(op->request, op->size, buf_bytes(value));
	op_end(op);
}

/* ---- reading ---- */

static void on_stat(void *data, int32_t code, int error, struct znode *znode)
{
	struct op *op = data;

	if (error) {
		op_fail(op, error);
		return;
	}
	(void)print_field(&op->value, op->name, &znode->stat); /* is_name has found it */
	op_answer(op, &op->value);
}

static void on_acl(struct request *request, const struct zk_reply *reply, void *data)
{
	struct op *op = data;
	struct zk_get_acl_response response;
	int error = reply_acl(reply, &response);
	struct buf memory;

	if (error) {
		op_fail(op, error);
		return;
	}
	buf_init(&memory, SIZE_MAX); /* the reply bounds it */
	response.acls = attrs_join_text(&response.acls, BYTES_NULL, &memory);
	/* A hash lets its reader guess the password offline. */
	if (request->caller.user == 0 || request->caller.user == geteuid())
		zk_acls_format(&op->value, &response.acls);
	else
		zk_acls_format_masked(&op->value, &response.acls);
	buf_release(&memory);
	op_answer(op, &op->value);
}

static void get_connection(struct op *op)
{
	const struct fs *fs = op->request->fs;

	if (fs->session.is_live)
		buf_printf(&op->value, "0x%" PRIx64 ".%" PRIu64,
			   (uint64_t)zk_client_session_id(client_session(fs->client)),
			   fs->session.connection_count);
	else
		buf_append_text(&op->value, fs->outage.is_stale ? "stale" : "none");
	op_answer(op, &op->value);
}

static void get_mount_namespace(struct op *op)
{
	uint64_t namespace = mount_table_namespace();

	if (namespace == 0) {
		op_fail(op, ENODATA);
		return;
	}
	buf_printf(&op->value, "%" PRIu64, namespace);
	op_answer(op, &op->value);
}

static void get_ticket(struct op *op)
{
	struct journal *journal = &op->request->fs->cache->journal;
	uint64_t position;

	if (journal->begin == 0)
		ASSERT(getrandom(journal->key, sizeof(journal->key), 0) == sizeof(journal->key));
	position = journal_take_position(journal);
	buf_printf(&op->value, "%" PRIu64 ".%" PRIu64, position,
		   journal_proof(journal, position, op_path(op), op->node->czxid));
	op_answer(op, &op->value);
}

static void add_changed_name(void *data, struct bytes path)
{
	struct op *op = data;
	char shown[NAME_SIZE_MAX + 1];

	if (name_is_contender(zk_path_name(path)))
		return;
	place_shown_name(op->request->fs, path, shown);
	buf_printf(&op->value, "%s\n", shown);
}

/*
 * Whoever may read a directory's attributes may list it, so deeper names are left out. So are those
 * from before the ticket, when the path may have led to a private directory.
 */
static void get_changed_names(struct op *op, const struct journal_query *query)
{
	const struct journal *journal = &op->request->fs->cache->journal;
	uint64_t proof = journal_proof(journal, query->position, op_path(op), op->node->czxid);
	uint64_t since = query->since > query->position ? query->since : query->position;

	if (op->node->kind != NODE_DIR)
		op_fail(op, ENODATA);
	else if (query->proof != proof ||
		 !journal_visit(journal, since, op_path(op), add_changed_name, op) ||
		 op->value.error)
		op_fail(op, EOVERFLOW);
	else
		op_answer(op, &op->value);
}

static void on_holders(void *data, int error, const struct buf *lines)
{
	if (error)
		op_fail(data, error);
	else
		op_answer(data, lines);
}

static void get_value(struct op *op)
{
	struct zk_request zk_request;
	struct journal_query query;

	if (strcmp(op->name, "path") == 0) {
		buf_append_text(&op->value, op->node->path);
		op_answer(op, &op->value);
	} else if (strcmp(op->name, "connection") == 0) {
		get_connection(op);
	} else if (strcmp(op->name, "mount_namespace") == 0) {
		get_mount_namespace(op);
	} else if (strcmp(op->name, "journal") == 0) {
		get_ticket(op);
	} else if (parse_query(op->name, &query)) {
		get_changed_names(op, &query);
	} else if (strcmp(op->name, "holders") == 0) {
		lock_holders(op->request, op_path(op), on_holders, op);
	} else if (strcmp(op->name, "acl") == 0) {
		zk_request_get_acl(&zk_request, op_path(op));
		request_submit(op->request, &zk_request, on_acl, op);
	} else {
		znode_get(op->request->fs, op_path(op), ZNODE_STAT, on_stat, op);
	}
}

/* ---- writing ---- */

static void set_acl(struct op *op);

static void on_acl_set(struct request *request, const struct zk_reply *reply, void *data)
{
	enum { TRIES_MAX = 100 };
	struct op *op = data;

	znode_doubt(fs_cache(request->fs), op_path(op));
	/* The shown mode can depend on the ACL. The kernel raises the event itself. */
	change_invalidate_attrs(request->fs, op_path(op));
	if (reply->code == ZK_BADVERSION && ++op->tries < TRIES_MAX)
		set_acl(op);
	else
		op_fail(op, reply_errno(reply));
}

/* The stored attributes are a part of the ACL, and stay. */
static void on_old_acl(void *data, int32_t code, int error, struct znode *znode)
{
	struct op *op = data;
	struct zk_request zk_request;
	struct zk_acls acls;
	struct buf parsed;
	struct buf joined;

	buf_init(&parsed, XATTR_VALUE_SIZE_MAX);
	buf_init(&joined, SIZE_MAX);
	if (!error && op->node->czxid && op->node->czxid != znode->stat.czxid)
		error = ESTALE;
	/* The kernel has checked only that the caller may write. */
	if (!error && !credentials_own(op->credentials, &znode->attrs))
		error = EPERM;
	if (!error && zk_acls_parse(op->text, &parsed, &acls) != 0)
		error = EINVAL;
	if (error) {
		op_fail(op, error);
	} else {
		acls = attrs_join_text(&acls, attrs_text_of(&znode->acl.list), &joined);
		zk_request_set_acl(&zk_request, op_path(op), &acls, znode->stat.aversion);
		zk_request_expect(&zk_request, op_path(op), znode->stat.czxid);
		request_submit(op->request, &zk_request, on_acl_set, op);
	}
	buf_release(&joined);
	buf_release(&parsed);
}

static void set_acl(struct op *op)
{
	znode_get(op->request->fs, op_path(op), ZNODE_STAT, on_old_acl, op);
}

static void on_data_removed(struct request *request, const struct zk_reply *reply, void *data)
{
	struct op *op = data;
	struct fs *fs = request->fs;
	int error = reply_errno(reply);

	if (!error)
		znode_set_replied(fs_cache(fs), op_path(op), BYTES_NULL, reply);
	change_own_end(fs, ZK_EVENT_NODE_DATA_CHANGED, op_path(op), !error);
	/* The file is a directory now, unless it has only lock contenders. */
	if (!error && op->node->kind == NODE_FILE && op->node->attached)
		node_retyped(fs, op_path(op));
	op_fail(op, error);
}

static void remove_data(void *data, int error)
{
	struct op *op = data;
	struct zk_request zk_request;

	if (error) {
		op_fail(op, error);
		return;
	}
	zk_request_set_data(&zk_request, op_path(op), BYTES_NULL, -1);
	zk_request_expect(&zk_request, op_path(op), op->node->czxid);
	change_own_begin(op->request->fs, ZK_EVENT_NODE_DATA_CHANGED, op_path(op));
	request_submit(op->request, &zk_request, on_data_removed, op);
}

/* ---- which name ---- */

static void on_settled(void *data, int error)
{
	struct op *op = data;

	if (!error && !op->node->attached && !op->node->file) {
		gone_refuse(op->request, op->node);
		op_end(op);
		return;
	}
	if (!error && !op->node->attached)
		error = ESTALE;
	if (error)
		op_fail(op, error);
	else if (op->action == ACTION_GET)
		get_value(op);
	else if (op->action == ACTION_SET_ACL)
		set_acl(op);
	else
		root_guard(op->request->fs, op_path(op), remove_data, op);
}

static void run(struct op *op)
{
	/*
	 * An unborn file has no Stat and no ACL yet. Reading one doesn't make it public, except
	 * through the descriptor of a sequential file: that is how its writer learns the name.
	 */
	if (op->node->open.is_unborn && op->action == ACTION_GET && !file_is_sequential(op->node))
		op_fail(op, ENODATA);
	else if (op->node->open.is_unborn)
		file_settle(op->node, on_settled, op);
	else if (op->action != ACTION_GET)
		file_before_change(op->request->fs, &op->request->caller, op->node, on_settled, op);
	else
		on_settled(op, 0);
}

/* The name behind the prefix; NULL if it isn't one of these attributes. */
static const char *own_name(const struct node *node, const char *name)
{
	size_t size = sizeof(prefix) - 1;

	if (!node_has_znode(node))
		return NULL;
	return strncmp(name, prefix, size) == 0 ? name + size : NULL;
}

/* After EOPNOTSUPP, ls -l does not ask again for each file. */
static bool is_unsupported(const char *name)
{
	return strncmp(name, "system.posix_acl_", strlen("system.posix_acl_")) == 0 ||
	       strcmp(name, "security.selinux") == 0;
}

void xattr_get(struct request *request, struct node *node, const char *name, size_t size)
{
	const char *own = own_name(node, name);
	struct op *op;

	if (!own || !is_name(own)) {
		request_reply_error(request, is_unsupported(name) ? EOPNOTSUPP : ENODATA);
		return;
	}
	op = op_begin(request, node, ACTION_GET, own);
	op->size = size;
	run(op);
}

void xattr_set(struct request *request, struct node *node, const char *name, const void *value,
	       size_t size)
{
	const char *own = own_name(node, name);
	struct op *op;

	if (!own || strcmp(own, "acl") != 0) {
		request_reply_error(request, own ? EPERM : EOPNOTSUPP);
		return;
	}
	op = op_begin(request, node, ACTION_SET_ACL, own);
	op->text = mem_dup(value, size);
	op->credentials = credentials_new(request);
	run(op);
}

void xattr_remove(struct request *request, struct node *node, const char *name)
{
	const char *own = own_name(node, name);

	if (own && strcmp(own, "data") == 0)
		run(op_begin(request, node, ACTION_REMOVE_DATA, own));
	else if (own && is_name(own))
		request_reply_error(request, EPERM);
	else
		request_reply_error(request, is_unsupported(name) ? EOPNOTSUPP : ENODATA);
}

void xattr_list(struct request *request, size_t size)
{
	request_reply_xattr(request, size, bytes_of_text(""));
}
