#include "replica/server/usage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/server/answer.h"
#include "replica/server/authentication.h"
#include "replica/tree/request.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum {
	/* Apache adds the size of a Stat to that of each read. */
	STAT_SIZE = 68,
};

/* ---- the last minute ---- */

static struct load_counts counts_of(bool is_write, size_t size)
{
	return is_write ? (struct load_counts){.writes = 1, .written_size = size}
			: (struct load_counts){.reads = 1, .read_size = size};
}

static void count_by_name(struct load *load, struct connection_usage *usage, struct bytes path,
			  bool is_write, size_t size)
{
	const struct load_counts counts = counts_of(is_write, size);

	load_window_add(&usage->window, load->slot, &counts);
	load_table_add(&load->hosts, load->slot, bytes_of(usage->address, usage->address_size),
		       &usage->host, &counts);
	if (bytes_is_null(path))
		load_window_add(&load->subtrees.others.window, load->slot, &counts);
	else
		load_table_add(&load->subtrees, load->slot, zk_path_top(path), &usage->subtree,
			       &counts);
}

/*
 * Return whether the connection's last rows are right for the path, and have the present slot. Rows
 * are given up only when a slot begins.
 */
static inline bool has_rows(const struct connection_usage *usage, int64_t slot, struct bytes path)
{
	const struct load_row *row = usage->subtree;
	const char *text = path.data;

	return row && usage->window.slot == slot && row->window.slot == slot &&
	       row->name_size > 0 && bytes_size(path) >= row->name_size &&
	       (bytes_size(path) == row->name_size || text[row->name_size] == '/') &&
	       memcmp(text, row->name, row->name_size) == 0;
}

static inline void add(struct load_counts *sum, bool is_write, size_t size)
{
	*(is_write ? &sum->writes : &sum->reads) += 1;
	*(is_write ? &sum->written_size : &sum->read_size) += size;
}

static inline __attribute__((always_inline)) void count(struct load *load,
							struct connection_usage *usage,
							const struct client_request *request,
							bool is_write, size_t size)
{
	struct bytes path = request_peek_path(request->opcode, request->body);
	size_t at = (uint64_t)load->slot % LOAD_SLOT_COUNT;

	if (!has_rows(usage, load->slot, path)) {
		count_by_name(load, usage, path, is_write, size);
		return;
	}
	add(&usage->window.slots[at], is_write, size);
	add(&usage->host->window.slots[at], is_write, size);
	add(&usage->subtree->window.slots[at], is_write, size);
}

void usage_count_read(struct server *server, struct connection *connection,
		      const struct client_request *request, size_t reply_size)
{
	if (server->config.metrics && request->opcode != ZK_OP_PING &&
	    request->opcode != ZK_OP_CLOSE_SESSION)
		count(&server->config.metrics->load, &connection->usage, request, false,
		      reply_size);
}

void usage_count_write(struct server *server, struct connection *connection,
		       const struct client_request *request)
{
	if (server->config.metrics && request->opcode != ZK_OP_CLOSE_SESSION)
		count(&server->config.metrics->load, &connection->usage, request, true,
		      bytes_size(request->body));
}

uint64_t usage_per_minute(const struct server *server, const struct connection *connection)
{
	const struct metrics *metrics = server->config.metrics;
	struct load_counts counts;

	if (!metrics)
		return 0;
	counts = load_window_sum(&connection->usage.window, metrics->load.slot);
	return load_counts_requests(&counts) * 60000 / (uint64_t)load_span_ms(&metrics->load);
}

void server_report_load(const struct server *server, struct zk_load_report *ret_report)
{
	const struct load *load = &server->config.metrics->load;

	load_report(load, ret_report);
	map_for_each (&server->connections.by_session, at) {
		const struct connection *connection = map_item(at, struct connection, by_session);
		const struct load_counts counts =
			load_window_sum(&connection->usage.window, load->slot);
		char name[ZK_LOAD_NAME_SIZE_MAX];

		if (load_counts_requests(&counts) == 0)
			continue;
		(void)snprintf(name, sizeof(name), "0x%" PRIx64 " %s",
			       (uint64_t)connection->session_id,
			       connection->usage.address); /* it fits */
		zk_load_table_insert(&ret_report->tables[ZK_LOAD_SESSIONS], bytes_of_text(name),
				     &counts);
	}
}

struct size_scan *server_size_scan(const struct server *server)
{
	return server->sizes;
}

struct asker {
	const struct server *server;
	const struct connection *connection;
};

static bool may_read(const void *data, const struct znode *znode)
{
	const struct asker *asker = data;
	struct zk_acls acls = acl_list_acls(znode->acls);

	return authentication_permits(asker->server, asker->connection, &acls, ZK_PERM_READ);
}

static void write_largest(const struct asker *asker, struct buf *out)
{
	struct zk_largest largest;

	size_scan_report(asker->server->sizes, may_read, asker, &largest);
	zk_largest_write(out, &largest);
}

/* The report names other clients, so it is for those who administer the root. */
enum zk_code usage_write_report(const struct server *server, const struct connection *connection,
				struct buf *out)
{
	struct zk_acls acls = acl_list_acls(tree_find(server->tree, bytes_of_text("/"))->acls);
	struct zk_load_report *report;

	if (!granted_is_unlimited(&connection->granted) ||
	    !authentication_permits(server, connection, &acls, ZK_PERM_READ) ||
	    !authentication_permits(server, connection, &acls, ZK_PERM_ADMIN))
		return ZK_NOAUTH;
	report = mem_alloc(sizeof(*report));
	server_report_load(server, report);
	zk_load_report_write(out, report);
	free(report);
	if (size_scan_has_result(server->sizes))
		write_largest(&(struct asker){server, connection}, out);
	return ZK_OK;
}

/* ---- namespaces ---- */

static struct namespace_metrics *namespace_of(const struct server *server, struct bytes path)
{
	return namespaces_find(&server->config.metrics->namespaces, path);
}

static bool counts_namespaces(const struct server *server)
{
	return server->config.metrics && server->config.metrics->counts_namespaces;
}

void usage_note_read(const struct server *server, struct bytes path, size_t size)
{
	struct namespace_metrics *metrics;

	if (counts_namespaces(server) && (metrics = namespace_of(server, path)))
		summary_observe(&metrics->reads, (int64_t)(bytes_size(path) + size + STAT_SIZE));
}

static void note_write(const struct server *server, struct bytes path, struct bytes data)
{
	struct namespace_metrics *metrics = namespace_of(server, path);

	if (metrics)
		summary_observe(&metrics->writes, (int64_t)(bytes_size(path) + bytes_size(data)));
}

static void note_record(const struct server *server, const struct txn_record *record)
{
	if (zk_opcode_is_create(record->type))
		note_write(server, record->create.path, record->create.data);
	else if (record->type == ZK_OP_SET_DATA)
		note_write(server, record->set_data.path, record->set_data.data);
	else if (record->type == ZK_OP_DELETE || record->type == ZK_OP_DELETE_CONTAINER)
		note_write(server, record->delete.path, BYTES_NULL);
}

void usage_note_applied(const struct server *server, const struct txn *txn)
{
	struct txn_record part;

	if (!counts_namespaces(server))
		return;
	if (txn->header.type != ZK_OP_MULTI)
		note_record(server, &txn->record);
	else if (server->apply.outcome_count > 0 && server->apply.outcomes[0].type != ZK_OP_ERROR)
		for (size_t at = 0; txn_multi_next(&txn->record.multi, &at, &part);)
			note_record(server, &part);
}

void usage_note_prepared(const struct server *server, const struct prep_request *request,
			 struct bytes bytes)
{
	struct namespace_metrics *metrics;
	struct txn txn;

	if (counts_namespaces(server) && txn_decode(bytes, &txn) == 0 &&
	    answer_is_refused(&txn, ZK_QUOTAEXCEEDED) &&
	    (metrics = namespace_of(server, request_peek_path(request->opcode, request->body))))
		metrics->quota_errors++;
}
