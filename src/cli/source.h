#ifndef CLI_SOURCE_H
#define CLI_SOURCE_H

#include "src/cli/reading.h"

/*
 * Where the wanted tree of a plan comes from. Each source begins with this struct.
 *
 *	a moment of the history               command_revert.c
 *	the moments before some transactions  command_undo.c
 *	a backup or a data directory          source_data.c
 *	another ensemble                      source_ensemble.c
 *	a local directory                     source_files.c
 *
 * The functions that return int return a status.
 */
struct plan_source {
	struct plan *plan;
	bool is_foreign; /* Its zxids are not those of the plan's ensemble. */
	/* Send the requests for a znode that its wanted parent lists. It may be NULL. */
	void (*begin)(struct plan_source *source, const struct plan_znode *znode,
		      struct reading *reading);
	/*
	 * Fill in the wanted side, whose `exists` tells whether its parent lists it. The present
	 * side has been read. The value and the children must last until the next call. If this is
	 * NULL, the side is what the reading shows.
	 */
	int (*take)(struct plan_source *source, struct plan_znode *znode, struct reading *reading);
	/* Fail if the source has changed since it was read. It may be NULL. */
	int (*check)(struct plan_source *source);
	void (*free)(struct plan_source *source);
};

/* Each returns NULL after a message. */
struct plan_source *source_data_new(struct plan *plan, const char *path);
struct plan_source *source_ensemble_new(struct plan *plan, const char *server);
struct plan_source *source_files_new(struct plan *plan, const char *dir, bool deletes);

#endif
