#ifndef FS_OUTPUT_H
#define FS_OUTPUT_H

#include "fs/cache/znode.h"

/*
 * What comes out of the cache (fs/cache/cache.h). An earlier kind leaves the queue before a later
 * one, and each kind in its own order. So all that a reply has changed is known before the first
 * waiter runs, and all that a waiter has caused, before the next.
 */
enum cache_output_kind {
	CACHE_REQUEST,  /* send what cache_build_request makes of it */
	CACHE_WARNING,  /* for the log */
	CACHE_OLD_LIST, /* the list of an entry that is in use was replaced or dropped */
	CACHE_ATTRS,    /* a getACL has shown other attributes, which no notice has reported */
	CACHE_HELD,     /* with one-shot watches: the kernel begins to hold the znode's node */
	CACHE_SEEN,     /* the reply to a question for a Stat is stored */
	CACHE_ANSWER,   /* run then */
	CACHE_SETTLED,  /* its waiters have run; cache_finish drops what no watch covers */
	CACHE_OUTPUT_KINDS,
};

enum cache_question {
	ASK_EXISTS = 1, /* These three bring a Stat, and are the bits of asking.asked. */
	ASK_DATA = 2,
	ASK_CHILDREN = 4,
	ASK_ACL,
	ASK_UNWATCH, /* needless unless the session has a data watch there */
	ASK_LIMITS,
	ASK_UNREPORTED,
	ASK_CHANGED,
	ASK_IDS,
};

/*
 *	code ZK_OK      the wanted parts are in znode until then returns
 *	code ZK_NONODE  it doesn't exist (znode may be NULL); see also fs/cache/root.h
 *	other           error is what to answer; znode may be NULL
 */
typedef void (*znode_then_fn)(void *data, int32_t code, int error, struct znode *znode);

struct cache_output {
	struct list link;
	enum cache_output_kind kind;
	struct znode *znode; /* or NULL; it stays as long as the output */
	union {
		/* A request that has got its reply goes on as CACHE_SEEN. */
		struct {
			enum cache_question question;
			bool sets_watch;
			bool is_arming;         /* it counts in cache->arming_count */
			uint32_t list_size_max; /* 0: the request has no limit */
			msec_t sent_ms;
			void *sender; /* this and the next are the driver's */
			uint64_t id;
			unsigned parts; /* that the reply has brought */
			int32_t code;
			int error;
		} request;
		struct {
			const char *area;
			char *text;
		} warning;
		struct {
			struct jute_strings children;
			struct znode_list list;
		} old;
		struct {
			znode_then_fn then;
			void *data;
			unsigned want;
			unsigned missing; /* ZNODE_* that it still waits for */
			unsigned joined;  /* the questions in flight that are older than it */
			int32_t code;
			int error;
		} answer;
	};
};

#endif
