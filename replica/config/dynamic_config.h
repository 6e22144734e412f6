#ifndef REPLICA_IO_DYNAMIC_CONFIG_H
#define REPLICA_IO_DYNAMIC_CONFIG_H

#include <stdint.h>

#include "replica/config/configuration.h"
#include "replica/config/port_note.h"
#include "replica/quorum/members.h"
#include "src/base/error.h"

/*
 * The files of a configuration that may change while the ensemble runs (reconfigEnabled), with the
 * names and forms that Apache's servers know (QuorumPeerConfig):
 *
 *	zoo.cfg.dynamic.100000000  the members, by the version that they have since
 *	zoo.cfg.dynamic.next       those that are proposed, as long as they are
 *	zoo.cfg                    without members, and with dynamicConfigFile=...
 *	zoo.cfg.bak                what it was before that
 *
 * Comments and all other keys of zoo.cfg stay. Where it can't be written, as that of a package
 * often can't, it stays as it is, and the other files are in dataDir: the newest one there counts
 * from the next start on, if it is newer than what zoo.cfg says.
 *
 * If the directory zoo.cfg.members exists, it gets a copy of the members in dataDir. Without that,
 * servers with new disks would fall back to outdated lines, and could form an empty ensemble.
 *
 * The stored lines must equal the ensemble's. A server that is yet to be added therefore keeps its
 * own line in a comment, from which it takes its addresses at the next start:
 *
 *	# not a member yet: server.4=zk4:2888:3888:participant;0.0.0.0:2181
 */
#define DYNAMIC_CONFIG_JOINER_NOTE "# not a member yet: "

/* The directory of the copies, which the caller frees; NULL if it does not exist. */
char *dynamic_config_copies(const struct config *config);
/* Updates the copy, if that directory exists. Returns 0 or a negative errno. */
int dynamic_config_copy(const struct config *config, struct error *ret_error);

/* Durable when it returns; 0, or a negative errno. */
int dynamic_config_store(const struct config *config, const struct members *members,
			 const struct port_notes *notes, bool is_joining, struct error *ret_error);
/* NULL: nothing is proposed any more. */
int dynamic_config_store_next(const struct config *config, const struct members *members,
			      struct error *ret_error);

/* The newest file in dataDir, or copy, above that version, which the caller frees; or NULL. */
char *dynamic_config_find(const struct config *config, uint64_t version);
/* The highest version of which there is a file, in dataDir or beside zoo.cfg; 0: none. */
uint64_t dynamic_config_newest(const struct config *config);
/*
 * The highest version that this server has had in its present ensemble. Files that the
 * configuration does not name may be those of an earlier ensemble. They count only for a server
 * that has kept its data but was given lines without a version, because nothing else then tells
 * which versions it has seen.
 */
uint64_t dynamic_config_floor(const struct config *config, bool has_data);
/*
 * Whether a file of proposed members is to be ignored: the server has neither data nor a version.
 * A file that cannot be removed counts, because it would take effect at the next start anyway.
 */
bool dynamic_config_is_next_obsolete(const struct config *config, bool has_data);
/* What was proposed when the last process ended; false: nothing was. */
bool dynamic_config_load_next(const struct config *config, struct members *ret_members);

/* The version in the name of a dynamic file; 0: there is none (getVersionFromFilename). */
uint64_t dynamic_config_version(const char *file);

#endif
