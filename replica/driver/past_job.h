#ifndef REPLICA_PAST_JOB_H
#define REPLICA_PAST_JOB_H

#include "replica/history/undo_log.h"
#include "replica/metrics/metrics.h"
#include "replica/tree/granted.h"
#include "src/base/blob.h"
#include "src/base/list.h"
#include "src/zk/changed.h"
#include "src/zk/erase.h"
#include "src/zk/past.h"

/* What the requests of src/zk/erase.h depend on. */
struct past_owner {
	const char
		*directory; /* NULL: the client is on another machine, or asks for no such thing */
	struct zk_erase_key key;
	struct zk_erase_proof proof; /* the right one for this connection */
	bool is_proven;              /* The job sets it. */
};

/*
 * A job is a batch of requests about the past from one client, with a copy of all that their
 * answers depend on. The loop makes it, and a thread of past_pool.h runs it.
 *
 *	past_job.c      the requests and replies on the wire, and WHEN
 *	past_access.c   who may see what
 *	past_znode.c    one znode
 *	past_log.c      a page of changes
 *	past_changed.c  the paths that have changed since a zxid
 *	past_owner.c    the proof that a client may erase
 */
struct past_job {
	struct list link;
	struct buf requests; /* as SERVER_PAST has them */
	struct buf replies;  /* to the first of them, at least one, for server_past_answered */

	/* A reply that is too large is reported here, with this session and the address in auth. */
	const struct metrics *metrics;
	int64_t session_id;

	struct auth auth;
	const struct auth_rules *rules;
	struct zk_grants *grants; /* or NULL */
	struct granted granted;
	bool reads_all; /* skipACL, the super user, or an owner who erases */
	bool sees_authors;
	bool has_extended_types;
	bool is_standalone;
	bool is_cut_off;     /* The server has no leader, so others may have later changes. */
	zxid_t tree_zxid;    /* of the last transaction that was applied */
	zxid_t applied_zxid; /* The same, or the start of an epoch that has no transaction yet. */
	struct blob *erases; /* the table that past_access.c describes, or NULL */
	int64_t begun_us;    /* when the loop made the job */
	struct past_owner server_owner;

	/* It is called on the loop, also if the job was cancelled: then there are no replies. */
	void (*done)(struct past_job *job);
	void *owner;
	union {
		uint64_t connection;
		void *data;
	} asker;
};

/* The reader is NULL if history is switched off. */
void past_job_run(struct past_job *job, struct undo_log_reader *reader);

/* ---- for its parts ---- */

/* One question and its answer. The answer's spans point into this struct or into the reader. */
struct past_inquiry {
	struct past_job *job;
	struct undo_log_reader *reader;
	int64_t due_us; /* A log pauses at this time, so that other clients get their turn. */
	struct zk_past_question question;
	struct zk_past_answer answer;
	struct error message;
	struct buf scratch;
	struct buf names; /* of the children that lead to grants */
};

/* Each returns 0 or an error of undo_log.h, or -EACCES, with a sentence in inquiry->message. */
int past_read_znode(struct past_inquiry *inquiry); /* at answer.zxid */
int past_read_log(struct past_inquiry *inquiry);
int past_name_span(struct past_inquiry *inquiry); /* The sentence is its result. */

/* Append the answer, which may be a refusal. The reader may be NULL. */
void past_answer_changed(const struct past_job *job, struct undo_log_reader *reader,
			 const struct zk_changed_question *question, struct buf *out);

/* The reader stands after the getData's record. Nothing is appended unless the result is ZK_OK. */
enum zk_code past_answer_owner(struct past_owner *owner, struct jute_reader *reader,
			       struct buf *out);

/* Those of the wanted permissions that this one ACL gives the client. */
int32_t past_granted(const struct past_job *job, const struct zk_acls *acls, int32_t wanted);
/* Those that all of these give it. */
int32_t past_granted_last(const struct past_job *job, const struct undo_log_last_acls *last,
			  int32_t wanted);

/* Whether an old ACL of a znode and its last ACLs all let the client read: 1, 0 or an error. */
int past_may_read(struct past_inquiry *inquiry, struct bytes path, zxid_t czxid,
		  const struct zk_acls *acls);

/* The zxid of the last erase of the path or of one above it; 0 if there is none. */
zxid_t past_erased_until(const struct past_job *job, struct bytes path);

#endif
