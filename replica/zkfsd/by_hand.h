#ifndef REPLICA_IO_BY_HAND_H
#define REPLICA_IO_BY_HAND_H

#include <stdint.h>

#include "src/zk/when.h"

/*
 * What is done to a server's data by a command; only --backup may be used while it runs:
 *
 *	zkfsd --backup DIR zoo.cfg	make DIR the dataDir of another server, with the same data
 *	zkfsd --backup DIR --at WHEN	the same with the data of a past moment (when is not NULL)
 *	zkfsd --salvage DIR zoo.cfg	the same with what is intact in damaged files
 *	zkfsd --import DIR zoo.cfg	take over what Apache's server has in DIR/version-2
 *	zkfsd --export DIR zoo.cfg	write DIR/version-2, for Apache's server to start from
 *	zkfsd --verify zoo.cfg		read all of it, and tell whether it is whole
 *	zkfsd --verify SOURCE		the same for a backup or a snapshot
 *	zkfsd --restore SOURCE zoo.cfg	start a new history from a backup or a snapshot
 *	zkfsd --recover zoo.cfg		start a new history from this server's data (source NULL)
 *	zkfsd --mark-current zoo.cfg	let a member vote although its directory was moved
 *
 * Each says what it did, or why it didn't, and returns the exit status: 0, or 2.
 */
int by_hand_backup(const char *dir, const struct zk_when *when, const char *config_file);
int by_hand_salvage(const char *dir, const char *name); /* zoo.cfg, or a data directory */
int by_hand_import(const char *dir, const char *config_file);
int by_hand_export(const char *dir, const char *config_file);
int by_hand_mark_current(const char *config_file);
int by_hand_verify(const char *name);
int by_hand_restore(const char *source, int64_t epoch_min, const char *config_file);

#endif
