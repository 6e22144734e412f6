#ifndef ZAB_RECONFIG_H
#define ZAB_RECONFIG_H

#include "replica/zab/zab.h"

/*
 * The ensemble's configuration changes by a transaction, the reconfig (Apache's
 * QuorumPeer.processReconfig):
 *
 *	appended    it is the last seen one: whatever is proposed from there on, and every
 *	            election, needs a quorum of it, too
 *	delivered   it is the committed one: roles and the leader follow from it
 *
 * What was proposed between the two needs both quorums to the end: those that acknowledge it may
 * not know yet that the new one is committed.
 *
 * A leader tells its last seen one in NEWLEADER; its learners take it over, and it is
 * committed with the epoch. The first configuration, version 0, is no transaction: the first
 * epoch that is established gives it the version of its beginning.
 *
 * A server that can't read a newer configuration than its own stops, before it logs or acknowledges
 * that configuration. Otherwise it would count quorums among servers that are no longer the voters.
 *
 * Of two copies of one version, the one with the lines' secure parts wins (members_is_stripped).
 * Otherwise the next reconfig could take a TLS port away from a member.
 *
 * Whoever leads no more by a new configuration names in its commit who has most of what is
 * proposed: all follow that server without an election, and the leader goes last.
 */

bool zab_is_reconfig(const struct zab *zab, const struct blob *txn);
/* The leader's configuration; false: that can't be read. */
bool zab_read_reconfig(const struct blob *txn, struct members *ret_members);
/* The last seen configuration is that one; members are copied here and below. */
void zab_see_members(struct zab *zab, const struct members *members);
/*
 * That configuration can't be read. The server stops if it is newer than its own. zxid is that of
 * its transaction, or 0 if it came in another way.
 */
void zab_refuse_unreadable(struct zab *zab, struct bytes text, zxid_t zxid);
/* A transaction was appended: if it is a reconfig, it is the last seen configuration. */
void zab_note_reconfig(struct zab *zab, zxid_t zxid, const struct blob *txn);
/* The newest reconfig that the log has is the last seen configuration, if it is newer. */
void zab_see_history(struct zab *zab);
/* The configuration is committed, if it is newer. successor is who leads by it, if that was told.
 */
void zab_activate_members(struct zab *zab, const struct members *members, int64_t successor);
/* A transaction was delivered: if it is a reconfig, it is the committed configuration. */
void zab_activate_reconfig(struct zab *zab, const struct history_entry *entry);
/* A notification came from sid: a newer configuration in it holds for the election. */
void zab_adopt_members(struct zab *zab, int64_t sid, struct bytes bytes);
/*
 * The version that a leader is told. One that can't be reconfigured has the version that it was
 * configured with, and refuses who has a higher one; but the same members are the same.
 */
zxid_t zab_told_version(const struct zab *zab);
/* The epoch that a leader must exceed, so that a reconfig gets a higher version than any before. */
uint32_t zab_members_epoch(const struct zab *zab);
/* The first configuration gets the version of the leader's epoch. */
void zab_begin_members(struct zab *zab);
/* The leader by that configuration: this one itself, unless it has no vote there, or moves.
 */
int64_t zab_successor_by(const struct zab *zab, const struct members *members);

#endif
