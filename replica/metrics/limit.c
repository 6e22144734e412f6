#include "replica/metrics/limit.h"

#include <inttypes.h>
#include <string.h>

#include "src/base/text.h"
#include "src/zk/opcode.h"

enum { ADDRESS_SHOWN_MAX = 64, PATH_SHOWN_MAX = 200 };

/* In a sentence, # stands for the limit's value, and the parentheses name the setting to change. */
static const struct {
	const char *name;
	const char *sentence;
} limits[LIMIT_COUNT] = {
	[LIMIT_DESCRIPTORS] =
		{"descriptors",
		 "refused: the limit on open files allows only # clients (LimitNOFILE, ulimit -n)"},
	[LIMIT_IDLE_CONNECTIONS] = {"idle_connections",
				    "closed: it was idle without a session, and the limit on open "
				    "files allows only # connections (LimitNOFILE, ulimit -n)"},
	[LIMIT_CONNECTIONS] = {"connections",
			       "refused: this server already has # connections (maxCnxns)"},
	[LIMIT_HOST_CONNECTIONS] =
		{"host_connections",
		 "refused: its address already has # connections (maxClientCnxns)"},
	[LIMIT_CONNECTION_RATE] = {"connection_rate",
				   "refused: clients request sessions faster than # tokens allow "
				   "(connection_throttle_tokens)"},
	[LIMIT_HANDSHAKES] = {"handshakes",
			      "refused: it was idle while # TLS handshakes were in progress"},
	[LIMIT_HANDSHAKE_TIME] = {"handshake_time",
				  "refused: its TLS handshake timed out after # ms"},
	[LIMIT_SESSIONLESS_TIME] =
		{"sessionless_time",
		 "closed: it did not request a session within # ms (nio.sessionlessCnxnTimeout)"},
	[LIMIT_FIRST_FRAME] = {"first_frame",
			       "closed: it did not begin with a session request; it probably sent "
			       "TLS to a plain port, HTTP, or a mistyped four-letter word"},
	[LIMIT_REQUEST_SIZE] = {"request_size",
				"closed: it sent a frame of more than # bytes (jute.maxbuffer)"},
	[LIMIT_WRITE_SIZE] = {"write_size",
			      "request refused: it has more than # bytes (jute.maxbuffer)"},
	[LIMIT_UNKNOWN_OPCODE] = {"unknown_opcode",
				  "closed: it sent an opcode that this server does not implement"},
	[LIMIT_LARGE_REQUESTS] = {"large_requests", "closed: the large requests in progress would "
						    "exceed # bytes (largeRequestMaxBytes)"},
	[LIMIT_STALE_REQUEST] = {"stale_request",
				 "closed: its request waited longer than its session timeout of # "
				 "ms (request_stale_latency_check)"},
	[LIMIT_REQUEST_WAIT] =
		{"request_wait",
		 "request refused: it waited longer than # ms (throttled_op_wait_time)"},
	[LIMIT_BACKLOG] = {"held_requests",
			   "closed: more than # bytes of its requests are waiting"},
	[LIMIT_CREDENTIALS] = {"credentials", "closed: its credentials exceed # bytes"},
	[LIMIT_EPHEMERALS] = {"ephemerals",
			      "request refused: the paths of the session's ephemeral znodes would "
			      "exceed # bytes (about twice jute.maxbuffer)"},
	[LIMIT_TRANSACTION_SIZE] = {"transaction_size",
				    "request refused: its transaction, with expanded ACLs, would "
				    "exceed # bytes (twice jute.maxbuffer, at most 64 MiB)"},
	[LIMIT_REMOVAL_MEMORY] = {"removal_memory",
				  "request refused: the free memory allows a recursive removal of "
				  "only # znodes (zkcli deleteall, memoryLimitMb)"},
	[LIMIT_ACL_CHECKS] = {"acl_checks", "request refused: its permission checks examine more "
					    "than # bytes of ACLs and credentials, or it lists "
					    "too many znodes"},
	[LIMIT_MULTI_READ_PARTS] =
		{"multi_read_parts",
		 "request refused: its multiRead has more than # parts (multiRead.maxOps)"},
	[LIMIT_MULTI_READ_SIZE] = {"multi_read_size", "request refused: its multiRead finds more "
						      "than # bytes (multiRead.maxResponseBytes)"},
	[LIMIT_QUOTA] =
		{"quota",
		 "request refused: it would exceed a hard quota (zkcli setquota, enforceQuota)"},
	[LIMIT_MEMORY] = {"memory", "request refused: the tree would take more than # MiB of "
				    "memory (zkcli top, memoryLimitMb)"},
	[LIMIT_REGISTER_MEMORY] =
		{"register_memory",
		 "request refused: ephemeral znodes have used up the "
		 "memory for the right register (zkcli top, zkcli revoke, memoryLimitMb)"},
	[LIMIT_SESSION_MEMORY] = {"session_memory",
				  "refused: no memory is left for another session (memoryLimitMb)"},
	[LIMIT_REPLY_SIZE] = {"reply_size",
			      "closed: the replies and events being prepared do not fit in # bytes "
			      "(half of clientMemoryLimitMb, up to 1 GiB)"},
	[LIMIT_UNREAD_REPLIES] = {"unread_replies", "closed: it did not read # bytes of replies"},
	[LIMIT_CLIENT_MEMORY] = {"client_memory",
				 "closed: all connections together hold more than # MiB "
				 "(clientMemoryLimitMb), and this one is the worst"},
	[LIMIT_UNREAD_LISTINGS] = {"unread_listings", "closed: more than # clients are not reading "
						      "the answers to their four-letter words"},
	[LIMIT_HISTORY_REPLY_SIZE] =
		{"history_reply_size",
		 "request refused: the reply from the history would exceed # bytes"},
	[LIMIT_FORWARDED_REQUESTS] = {"forwarded_requests",
				      "request refused: more than # bytes of requests from its "
				      "server are waiting (lower globalOutstandingLimit there)"},
	[LIMIT_FORWARDED_CREDENTIALS] =
		{"forwarded_credentials",
		 "credentials ignored: a forwarded request had none, or more than # bytes of them"},
	[LIMIT_HTTP_CONNECTIONS] = {"http_connections",
				    "closed: it was the slowest of # HTTP connections (a low "
				    "LimitNOFILE reduces that number)"},
	[LIMIT_HTTP_HOST_CONNECTIONS] = {"http_host_connections",
					 "refused: its address already has # HTTP connections"},
	[LIMIT_HTTP_HEADER_SIZE] =
		{"http_header_size",
		 "request refused: the URL and headers of an HTTP request do not fit in # bytes"},
	[LIMIT_HTTP_BODY_SIZE] = {"http_body_size",
				  "closed: the body of its HTTP request exceeds # bytes"},
	[LIMIT_HTTP_RESPONSE_SIZE] = {"http_response_size",
				      "request refused: its HTTP response would exceed # bytes, or "
				      "all unread responses twice that"},
	[LIMIT_HTTP_TRANSFER_RATE] =
		{"http_transfer_rate",
		 "request refused: the last snapshot or restore is still running, or began less "
		 "than # ms ago (admin.rateLimiterIntervalInMS)"},
	[LIMIT_SLOW_READER] = {"slow_reader",
			       "requests wait: the client has not read # bytes of replies"},
	[LIMIT_PIPELINE] =
		{"pipeline",
		 "requests wait: its requests in progress, or their replies, exceed # bytes"},
	[LIMIT_OUTSTANDING_REQUESTS] = {"outstanding_requests",
					"requests wait: more than # are in progress on this server "
					"(globalOutstandingLimit)"},
	[LIMIT_REQUEST_THROTTLE] =
		{"request_throttle",
		 "requests wait: # are in progress on this server (request_throttle_max_requests)"},
	[LIMIT_WRITES_IN_PROGRESS] =
		{"writes_in_progress",
		 "large writes wait: # bytes of writes are in progress on this server"},
	[LIMIT_DISK_LAG] = {"disk_lag",
			    "writes wait: the disk has not kept up with the log or the tree"},
};

const char *limit_name(enum limit limit)
{
	return limits[limit].name;
}

static void append_escaped(struct buf *text, struct bytes value, size_t size_max)
{
	bool is_cut = bytes_size(value) > size_max;

	text_append_json(text, is_cut ? bytes_of(value.data, size_max) : value);
	if (is_cut)
		buf_append_text(text, "...");
}

void limit_describe(const struct limit_hit *hit, struct buf *text)
{
	const char *sentence = limits[hit->limit].sentence;
	size_t value_at = strcspn(sentence, "#");

	if (bytes_size(hit->address) > 0) {
		append_escaped(text, hit->address, ADDRESS_SHOWN_MAX);
		buf_append_text(text, ": ");
	}
	buf_append(text, sentence, value_at);
	if (sentence[value_at])
		buf_printf(text, "%" PRIu64 "%s", hit->max, sentence + value_at + 1);
	if (hit->is_removal)
		buf_append_text(text, "; see removal_memory in zkfsd(8)");
	if (hit->feature)
		buf_printf(text, "; ClickHouse avoids this limit with disabledKeeperFeatures=%s",
			   hit->feature);
	buf_printf(text, "; limit=%s", limit_name(hit->limit));
	if (bytes_size(hit->name) > 0) {
		buf_append_text(text, " client=\"");
		append_escaped(text, hit->name, PATH_SHOWN_MAX);
		buf_append_text(text, "\"");
	}
	if (hit->session_id != 0)
		buf_printf(text, " session=0x%" PRIx64, (uint64_t)hit->session_id);
	if (hit->has_opcode)
		buf_printf(text, " opcode=%" PRId32 " (%s)", hit->opcode,
			   zk_opcode_name(hit->opcode));
	if (hit->size > 0)
		buf_printf(text, " size=%" PRIu64, hit->size);
	if (bytes_size(hit->path) > 0) {
		buf_append_text(text, " path=\"");
		append_escaped(text, hit->path, PATH_SHOWN_MAX);
		buf_append_text(text, "\"");
	}
}
