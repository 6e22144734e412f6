#include <config.h> /* of configure: the one in quotes is zoo.cfg's */

#include "replica/driver/fourletter.h"

#include <stdlib.h>
#include <string.h>

#include "replica/admin/json.h"
#include "replica/driver/fourletter_dump.h"
#include "replica/system/environment.h"
#include "replica/system/process.h"
#include "src/base/endian.h"
#include "src/zk/opcode.h"
#include "src/zk/version.h"

/* A slice ends with the first step that reaches one of these. */
enum { SLICE_STEP_COUNT = 512, SLICE_SIZE = 64 << 10 };

/* AbstractFourLetterCommand.ZK_NOT_SERVING, and which words are answered all the same. */
static const char not_serving[] = "This ZooKeeper instance is not currently serving requests\n";
static const char answered_always[] = "envi gtmk isro ruok stmk";

const char *fourletter_version(void)
{
	return zk_version;
}

/* ---- srvr, stat, cons ---- */

static void print_version(const struct fourletter_view *view, struct buf *answer)
{
	buf_printf(answer, "Zookeeper version: %s\n", zk_version);
	if (replica_is_read_only(view->replica))
		buf_append_text(answer, "READ-ONLY mode; serving only read-only clients\n");
}

static bool is_leader(const struct fourletter_view *view)
{
	return strcmp(replica_mode(view->replica), "leader") == 0;
}

static void print_server(const struct fourletter_view *view, struct buf *answer)
{
	const struct monitor_proposals *proposals = &view->monitor->proposals;
	struct server_stats stats;

	server_get_stats(replica_server(view->replica), &stats);
	buf_printf(answer, "Latency min/avg/max: %lld/", (long long)stats.latency_min_ms);
	print_average(answer, stats.latency_sum_ms, stats.latency_count);
	buf_printf(answer, "/%lld\n", (long long)stats.latency_max_ms);
	buf_printf(answer, "Received: %llu\n",
		   (unsigned long long)(stats.packets_received + *view->word_count));
	buf_printf(answer, "Sent: %llu\n", (unsigned long long)stats.packets_sent);
	buf_printf(answer, "Connections: %zu\n", view->clients->count);
	buf_printf(answer, "Outstanding: %llu\n", (unsigned long long)stats.outstanding);
	buf_printf(answer, "Zxid: 0x%llx\n", (unsigned long long)stats.zxid);
	buf_printf(answer, "Mode: %s\n", replica_mode(view->replica));
	buf_printf(answer, "Node count: %zu\n", stats.znode_count);
	if (is_leader(view))
		buf_printf(answer, "Proposal sizes last/min/max: %lld/%lld/%lld\n",
			   (long long)proposals->last, (long long)proposals->min,
			   (long long)proposals->max);
}

static void answer_srvr(const struct fourletter_view *view, struct buf *answer)
{
	print_version(view, answer);
	print_server(view, answer);
}

/* SelectionKey's bits: 1 reads, 4 has output that waits; the asking one does neither. */
unsigned fourletter_interest(const struct client_socket *client)
{
	if (client->said_word)
		return 0;
	return (conn_is_paused(client->conn) ? 0U : 1U) |
	       (conn_output_size(client->conn) > 0 ? 4U : 0U);
}

static void print_session(const struct client_socket *client,
			  const struct server_connection_stats *stats, struct buf *answer)
{
	uint64_t average = stats->latency_count ? stats->latency_sum_ms / stats->latency_count : 0;

	buf_printf(answer, ",sid=0x%llx,lop=%s,est=%lld,to=%d",
		   (unsigned long long)stats->session_id, zk_opcode_short_name(stats->last_opcode),
		   (long long)client->opened_wall_ms, stats->timeout_ms);
	if (stats->last_xid >= 0)
		buf_printf(answer, ",lcxid=0x%x", (unsigned)stats->last_xid);
	buf_printf(answer, ",lzxid=0x%llx,lresp=%lld,llat=%lld,minlat=%lld,avglat=%llu,maxlat=%lld",
		   (unsigned long long)stats->last_zxid, (long long)stats->last_reply_ms,
		   (long long)stats->last_latency_ms, (long long)stats->latency_min_ms,
		   (unsigned long long)average, (long long)stats->latency_max_ms);
}

static void print_connection(const struct fourletter_view *view, const struct client_socket *client,
			     bool in_full, struct buf *answer)
{
	struct server_connection_stats stats = {0};

	/* A connection that the server has given up already keeps zeros. */
	(void)server_get_connection_stats(replica_server(view->replica), client->id, &stats);
	buf_printf(answer, " %s[%x](queued=%llu,recved=%llu,sent=%llu", conn_peer(client->conn),
		   fourletter_interest(client), (unsigned long long)stats.outstanding,
		   (unsigned long long)(stats.packets_received + client->said_word),
		   (unsigned long long)stats.packets_sent);
	if (in_full && stats.session_id != 0)
		print_session(client, &stats, answer);
	buf_append_text(answer, ")\n");
}

static void collect_connections(struct fourletter_listing *listing,
				const struct fourletter_view *view)
{
	fourletter_reset_rows(listing, view->clients->count);
	for (struct client_socket *at = clients_first(view->clients); at;
	     at = clients_next(view->clients, at))
		listing->rows[listing->row_count++] = (struct fourletter_row){.connection = at->id};
}

/* After the last connection it ends the list and the listing. */
static void print_next_connection(struct fourletter_listing *listing,
				  const struct fourletter_view *view, bool in_full,
				  struct buf *answer)
{
	const struct client_socket *client;

	if (listing->row_at == listing->row_count) {
		buf_append_text(answer, "\n");
		listing->step = NULL;
		return;
	}
	client = clients_find(view->clients, listing->rows[listing->row_at++].connection);
	if (client && client->conn)
		print_connection(view, client, in_full, answer);
}

static void step_stat(struct fourletter_listing *listing, const struct fourletter_view *view,
		      struct buf *answer)
{
	print_next_connection(listing, view, false, answer);
	if (!listing->step)
		print_server(view, answer);
}

static void begin_stat(struct fourletter_listing *listing, const struct fourletter_view *view,
		       struct buf *answer)
{
	print_version(view, answer);
	buf_append_text(answer, "Clients:\n");
	collect_connections(listing, view);
	listing->step = step_stat;
}

static void step_cons(struct fourletter_listing *listing, const struct fourletter_view *view,
		      struct buf *answer)
{
	print_next_connection(listing, view, true, answer);
}

static void begin_cons(struct fourletter_listing *listing, const struct fourletter_view *view,
		       struct buf *answer)
{
	collect_connections(listing, view);
	listing->step = step_cons;
}

/* ---- what takes one line ---- */

static void answer_ruok(const struct fourletter_view *view, struct buf *answer)
{
	buf_append_text(answer, "imok");
}

static void answer_isro(const struct fourletter_view *view, struct buf *answer)
{
	const char *text = "null";

	if (replica_is_read_only(view->replica))
		text = "ro";
	else if (replica_is_serving(view->replica))
		text = "rw";
	buf_append_text(answer, text);
}

/* Nothing is traced, whatever the mask is. */
static void answer_gtmk(const struct fourletter_view *view, struct buf *answer)
{
	buf_printf(answer, "%lld", (long long)*view->trace_mask);
}

/* Apache's server, too, answers nothing to a mask that does not come with the word. */
static void answer_stmk(const struct fourletter_view *view, struct buf *answer)
{
	if (bytes_size(view->rest) < sizeof(uint64_t))
		return;
	*view->trace_mask = (int64_t)endian_get_u64(view->rest.data);
	answer_gtmk(view, answer);
}

static void answer_crst(const struct fourletter_view *view, struct buf *answer)
{
	server_reset_connection_stats(replica_server(view->replica));
	buf_append_text(answer, "Connection stats reset.\n");
}

static void answer_srst(const struct fourletter_view *view, struct buf *answer)
{
	server_reset_stats(replica_server(view->replica));
	metrics_reset(view->metrics);
	*view->word_count = 0;
	buf_append_text(answer, "Server stats reset.\n");
}

/* ---- conf, dirs, envi ---- */

static void answer_dirs(const struct fourletter_view *view, struct buf *answer)
{
	buf_printf(answer, "datadir_size: %lld\nlogdir_size: %lld\n",
		   process_directory_size(view->data_dir), process_directory_size(view->log_dir));
}

static void print_ensemble(const struct fourletter_view *view, struct buf *answer)
{
	const struct config *config = view->config;
	const struct quorum_server *self = view->self;
	const struct members *members = zab_members(replica_zab(view->replica));

	buf_printf(answer, "serverId=%lld\n", (long long)config->myid);
	buf_printf(answer, "initLimit=%d\nsyncLimit=%d\nelectionAlg=3\n", config->init_limit_ticks,
		   config->sync_limit_ticks);
	buf_printf(answer, "electionPort=%d\nquorumPort=%d\npeerType=%d\n",
		   self->addresses[0].election_port, self->addresses[0].quorum_port,
		   self->is_observer);
	if (replica_is_read_only(view->replica))
		return;
	buf_append_text(answer, "membership: \n");
	buf_append(answer, members->text, members->text_size);
}

static void answer_conf(const struct fourletter_view *view, struct buf *answer)
{
	const struct config *config = view->config;

	buf_printf(answer, "clientPort=%d\n", view->client_port);
	buf_printf(answer, "secureClientPort=%d\n", view->secure_client_port);
	buf_printf(answer, "dataDir=%s\n", view->data_dir);
	buf_printf(answer, "dataDirSize=%lld\n", process_directory_size(view->data_dir));
	buf_printf(answer, "dataLogDir=%s\n", view->log_dir);
	buf_printf(answer, "dataLogSize=%lld\n", process_directory_size(view->log_dir));
	buf_printf(answer, "tickTime=%d\n", config->tick_time_ms);
	buf_printf(answer, "maxClientCnxns=%d\n", config->max_client_cnxns);
	buf_printf(answer, "minSessionTimeout=%d\n", config->min_session_timeout_ms);
	buf_printf(answer, "maxSessionTimeout=%d\n", config->max_session_timeout_ms);
	buf_printf(answer, "clientPortListenBacklog=%d\n", config->listen_backlog);
	if (view->self)
		print_ensemble(view, answer);
	else
		buf_append_text(answer, "serverId=0\n");
}

static void print_pair(void *data, const char *key, const char *value)
{
	buf_printf(data, "%s=%s\n", key, value);
}

static void answer_envi(const struct fourletter_view *view, struct buf *answer)
{
	buf_append_text(answer, "Environment:\n");
	environment_visit(zk_version, print_pair, answer);
}

/* ---- mntr ---- */

static void answer_mntr(const struct fourletter_view *view, struct buf *answer)
{
	struct monitor monitor = *view->monitor;

	process_look(&monitor.process);
	monitor_write_words(&monitor, answer);
}

/* ---- wchs, wchc, wchp: the data table's watches, as in Java ---- */

static void print_session_id(struct buf *answer, const char *before, session_id_t id)
{
	buf_printf(answer, "%s0x%llx\n", before, (unsigned long long)id);
}

static void print_path(struct buf *answer, const char *before, struct bytes path)
{
	buf_append_text(answer, before);
	buf_append(answer, path.data, bytes_size(path));
	buf_append_text(answer, "\n");
}

static void answer_wchs(const struct fourletter_view *view, struct buf *answer)
{
	struct watch_counts counts =
		watches_count_data(server_watches(replica_server(view->replica)));

	buf_printf(answer, "%zu connections watching %zu paths\nTotal watches:%zu\n",
		   counts.watcher_count, counts.path_count, counts.watch_count);
}

static void print_by_session(void *answer, struct bytes path, const struct watcher *watcher,
			     bool is_first)
{
	if (is_first)
		print_session_id(answer, "", server_watcher_session(watcher));
	print_path(answer, "\t", path);
}

static void print_by_path(void *answer, struct bytes path, const struct watcher *watcher,
			  bool is_first)
{
	if (is_first)
		print_path(answer, "", path);
	print_session_id(answer, "\t", server_watcher_session(watcher));
}

static void step_watches(struct fourletter_listing *listing, const struct fourletter_view *view,
			 struct buf *answer)
{
	struct watch_walk *walk = &listing->walk;

	if (watch_walk_step(walk, walk->order == WATCH_BY_PATH ? print_by_path : print_by_session,
			    answer))
		return;
	buf_append_text(answer, "\n");
	listing->step = NULL;
}

static void begin_wchc(struct fourletter_listing *listing, const struct fourletter_view *view,
		       struct buf *answer)
{
	watch_walk_begin(&listing->walk, server_watches(replica_server(view->replica)),
			 WATCH_BY_WATCHER);
	listing->step = step_watches;
}

static void begin_wchp(struct fourletter_listing *listing, const struct fourletter_view *view,
		       struct buf *answer)
{
	watch_walk_begin(&listing->walk, server_watches(replica_server(view->replica)),
			 WATCH_BY_PATH);
	listing->step = step_watches;
}

/* ---- hash ---- */

static void answer_hash(const struct fourletter_view *view, struct buf *answer)
{
	const struct tree *tree = replica_tree(view->replica);
	const struct tree_mark *mark;

	for (size_t at = 0; (mark = tree_get_mark(tree, at)); at++)
		buf_printf(answer, "%llx: %lld\n", (unsigned long long)mark->zxid,
			   (long long)mark->digest);
}

/* ---- Keeper's words (zk/keeper.h) ---- */

static void answer_ftfl(const struct fourletter_view *view, struct buf *answer)
{
	zk_features_t features = server_offered_features(replica_server(view->replica));

	for (enum zk_feature feature = 0; feature < ZK_FEATURE_COUNT; feature++)
		buf_printf(answer, "%s\t%u\n", zk_feature_name(feature), features >> feature & 1);
}

static void answer_apiv(const struct fourletter_view *view, struct buf *answer)
{
	zk_features_t features = server_offered_features(replica_server(view->replica));

	buf_printf(answer, "%d", zk_features_api_version(features));
}

/* ---- the ensemble (zk/ensemble.h) ---- */

static void answer_ensemble(const struct fourletter_view *view, struct buf *answer)
{
	struct ensemble_view ensemble;

	replica_get_ensemble(view->replica, &ensemble);
	ensemble_view_write(answer, &ensemble);
	ensemble_view_release(&ensemble);
}

/* ---- the table ---- */

struct word {
	char name[5];
	void (*answer)(const struct fourletter_view *view, struct buf *answer);
	/* A listing has its first step instead. */
	void (*begin)(struct fourletter_listing *listing, const struct fourletter_view *view,
		      struct buf *answer);
	bool needs_no_grant;
};

/* FourLetterCommands */
static const struct word words[] = {
	{"conf", .answer = answer_conf},
	{"cons", .begin = begin_cons},
	{"crst", .answer = answer_crst},
	{"dirs", .answer = answer_dirs},
	{"dump", .begin = fourletter_dump},
	{"envi", .answer = answer_envi},
	{"gtmk", .answer = answer_gtmk},
	{"ruok", .answer = answer_ruok, .needs_no_grant = true},
	{"stmk", .answer = answer_stmk},
	{"srst", .answer = answer_srst},
	{"srvr", .answer = answer_srvr, .needs_no_grant = true},
	{"stat", .begin = begin_stat},
	{"wchc", .begin = begin_wchc},
	{"wchp", .begin = begin_wchp},
	{"wchs", .answer = answer_wchs},
	{"mntr", .answer = answer_mntr, .needs_no_grant = true},
	{"isro", .answer = answer_isro, .needs_no_grant = true},
	{"hash", .answer = answer_hash},
	{"ftfl", .answer = answer_ftfl, .needs_no_grant = true},
	{"apiv", .answer = answer_apiv, .needs_no_grant = true},
	{ENSEMBLE_WORD, .answer = answer_ensemble, .needs_no_grant = true},
};

enum { WORD_COUNT = sizeof(words) / sizeof(words[0]) };

static int find_word(const char name[4])
{
	for (int i = 0; i < WORD_COUNT; i++)
		if (memcmp(words[i].name, name, 4) == 0)
			return i;
	return -1;
}

bool fourletter_is_word(const char word[4])
{
	return find_word(word) >= 0;
}

static void allow(struct fourletter *fourletter, const char *name, size_t size)
{
	int word = size == 4 ? find_word(name) : -1;

	if (size == 1 && *name == '*')
		fourletter->allowed |= ~(UINT32_C(1) << find_word(ENSEMBLE_WORD));
	else if (word >= 0)
		fourletter->allowed |= UINT32_C(1) << word;
}

void fourletter_init(struct fourletter *fourletter, const char *whitelist)
{
	fourletter->allowed = 0;
	allow(fourletter, "srvr", 4);
	while (*whitelist) {
		size_t size = strcspn(whitelist, ", \t");

		allow(fourletter, whitelist, size);
		whitelist += size;
		whitelist += strspn(whitelist, ", \t");
	}
}

static bool lacks_grant(const struct word *word, const struct fourletter_view *view)
{
	return !word->needs_no_grant && view->is_restricted;
}

void fourletter_answer(const struct fourletter *fourletter, const char word[4],
		       const struct fourletter_view *view, struct buf *answer)
{
	int index = find_word(word);
	bool is_allowed = fourletter->allowed >> index & 1;

	if (words[index].answer == answer_ensemble && (is_allowed || view->is_admitted))
		answer_ensemble(view, answer);
	else if (words[index].answer == answer_ensemble)
		buf_append_text(answer, ENSEMBLE_NEEDS_LOGIN);
	else if (!is_allowed)
		buf_printf(answer, "%.4s is not executed because it is not in the whitelist.\n",
			   word);
	else if (lacks_grant(&words[index], view))
		buf_printf(answer, "%.4s is not executed because it needs the right admin.\n",
			   word);
	else if (!strstr(answered_always, words[index].name) && !replica_is_serving(view->replica))
		buf_append_text(answer, not_serving);
	else
		words[index].answer(view, answer);
}

bool fourletter_begin_listing(const struct fourletter *fourletter, const char word[4],
			      const struct fourletter_view *view,
			      struct fourletter_listing *listing)
{
	int index = find_word(word);

	if (!words[index].begin || !(fourletter->allowed >> index & 1) ||
	    lacks_grant(&words[index], view) || !replica_is_serving(view->replica))
		return false;
	*listing = (struct fourletter_listing){.step = words[index].begin};
	return true;
}

bool fourletter_continue(struct fourletter_listing *listing, const struct fourletter_view *view,
			 struct buf *answer)
{
	if (!replica_is_serving(view->replica) || listing->walk.is_cut) {
		buf_append_text(answer, not_serving);
		return false;
	}
	for (int i = 0; listing->step && i < SLICE_STEP_COUNT && answer->size < SLICE_SIZE; i++)
		listing->step(listing, view, answer);
	return listing->step != NULL;
}

void fourletter_end_listing(struct fourletter_listing *listing)
{
	watch_walk_end(&listing->walk);
	free(listing->rows);
	*listing = (struct fourletter_listing){0};
}
