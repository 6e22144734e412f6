#ifndef ZAB_ACTION_H
#define ZAB_ACTION_H

#include "replica/zab/zab.h"

/* What goes out: the queue of actions, and the packets and sentences in them. */

/*
 * An action that waits to be taken. A batch brings several for each transaction, which wait in a
 * short form: as whole actions they would push the tree out of the CPU's cache.
 */
struct zab_queued {
	enum zab_action_type type;
	enum zab_packet_type packet; /* SEND */
	zab_link_t link;             /* SEND */
	zxid_t zxid;
	zxid_t committed;         /* APPEND */
	struct blob *owned;       /* what the action's bytes, txn or text is in */
	struct zab_action *whole; /* in the spool of wholes; NULL: the above says all */
};

struct zab_actions {
	struct zab_queued *queue;
	size_t taken_count;
	size_t count;
	size_t capacity;
	struct spool wholes;
	struct spool packets; /* The queue holds these encoded packets. */
	bool has_output;
	struct zab_packet output_packet; /* The last packet that was taken with an action, ... */
	struct buf output;               /* ... and its bytes. */
};

/* A new action, zeroed but for its type. It takes over the reference owned (may be NULL). */
struct zab_action *zab_emit(struct zab *zab, enum zab_action_type type, struct blob *owned);
/* APPEND or DELIVER. The blob is referenced. */
void zab_emit_txn(struct zab *zab, enum zab_action_type type, zxid_t zxid, struct blob *txn,
		  zxid_t committed);
/* Those that were taken, and those that were not. */
void zab_forget_actions(struct zab *zab);
void zab_log(struct zab *zab, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void zab_fatal(struct zab *zab, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Ask to go back to LOOKING, at the end of the event; says why. */
void zab_leave(struct zab *zab, enum log_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* A packet of a type and a zxid, without data. */
struct zab_packet zab_plain(enum zab_packet_type type, zxid_t zxid);
/* A packet whose data is a transaction, or null. The blob is referenced, and encoded when the
 * action is taken. */
void zab_send_txn(struct zab *zab, zab_link_t link, enum zab_packet_type type, zxid_t zxid,
		  struct blob *txn);
/* The packet's bytes. zab_send_encoded takes over a reference. */
struct blob *zab_encode(struct zab *zab, const struct zab_packet *packet);
void zab_send_encoded(struct zab *zab, zab_link_t link, struct blob *encoded);
void zab_send_packet(struct zab *zab, zab_link_t link, const struct zab_packet *packet);
void zab_close_link(struct zab *zab, zab_link_t link, const char *why);

#endif
