#ifndef FS_COMPARE_IMPL_H
#define FS_COMPARE_IMPL_H

#include "fs/core/fs.h"
#include "fs/events/compare.h"
#include "fs/events/path_ring.h"
#include "src/base/list.h"
#include "src/base/map.h"

/*
 * The parts behind fs/events/compare.h; each uses those below it:
 *
 *	compare.c            which paths are compared, and when
 *	compare_names.c      the names of a directory, against its old list
 *	compare_path.c       what the answer about one path means
 *	compare_forgotten.c  the names that have neither a node nor an old list
 *	compare_notes.c      what has been told, or done by this mount
 */
enum compare_phase {
	COMPARE_COMPLETE,
	COMPARE_INTERRUPTED,
	COMPARE_GOING_BACK, /* it starts again in the next turn of the loop */
	COMPARE_ASKING,     /* the server, which paths have changed */
	COMPARE_NODES,      /* all live nodes, if it has not said that */
	COMPARE_NAMES,      /* the directories that the walk has found; then the end */
};

/* A path to be compared. */
struct compare_item {
	struct list link; /* in compare->waiting or asked */
	struct compare *compare;
	unsigned round;
	bool is_name;   /* a name in a live directory; else a live node */
	bool was_known; /* watchers may have known that name */
	bool is_dir;
	bool is_named; /* by the server, as changed */
	bool has_new_acl;
	bool lacks_attrs;   /* the cache can't tell whether they have changed */
	zxid_t czxid;       /* of the node, or of what was known by that name; or 0 */
	zxid_t mzxid;       /* that the node has shown; or 0 */
	zxid_t listed_zxid; /* the pzxid of an old list that has the name; or 0 */
	char path[];
};

struct compare {
	struct fs *fs;
	enum compare_phase phase;
	unsigned round; /* answers of an interrupted round are not used */

	zxid_t seen_zxid;    /* all changes up to this one have been told */
	zxid_t told_zxid;    /* no change after this one was told before the comparison began */
	zxid_t event_zxid;   /* of the last event on this connection */
	zxid_t witness_zxid; /* this and the next: see src/zk/changed.h */
	msec_t seen_ms;
	bool has_gone_back; /* the servers count another history, so seen_zxid is 0 */
	bool may_resume;    /* the session and its watch are those from before */

	struct list waiting;
	struct list asked;
	size_t in_flight; /* items in asked */
	bool is_advancing;
	unsigned steps_left; /* of this slice */
	uv_idle_t *idle;     /* it begins the next slice; or NULL */

	/* The walk takes the nodes whose IDs lie between these two. */
	uint64_t visited_nodeid;
	uint64_t end_nodeid;
	struct map_cursor cursor;
	uint64_t *dirs; /* nodeids */
	size_t dir_count;
	size_t dir_capacity;
	size_t listed_count; /* of dirs */

	struct map old_lists; /* this and the next: see compare_names.c */
	struct list names;
	struct map forgotten; /* see compare_forgotten.c */

	struct path_ring deleted; /* the ends that were told, with the last zxid by then */
	struct map own;           /* notes of own writes during a comparison */
	struct map told;          /* of what was told during a comparison */
};

/* ---- compare_notes.c ---- */

/* A note about a path; each map of notes uses some of the fields. */
struct compare_note {
	struct map_entry by_path;
	unsigned told; /* events, as 1 << enum zk_event_type */
	/* The outcome of own writes; zxid 0: not known. */
	bool is_gone;
	bool is_made; /* with czxid */
	zxid_t czxid;
	zxid_t mzxid;
	char path[];
};

struct compare_note *compare_find_note(const struct map *notes, struct bytes path);
void compare_clear_notes(struct map *notes);
bool compare_was_told(const struct compare *compare, enum zk_event_type type, struct bytes path);

/* Make an item, at the end of compare->waiting. */
struct compare_item *compare_add(struct compare *compare, struct bytes path);
void compare_item_free(struct compare_item *item);

/* Whether the node is live, and was there when the comparison began. node may be NULL. */
bool compare_takes_node(const struct compare *compare, const struct node *node);

/* ---- compare_path.c ---- */

/* Whether the Stat alone shows that a file has nothing to tell. */
bool compare_is_unchanged(const struct compare_item *item, const struct zk_stat *stat);
/* Tell how the answer differs from what watchers know. */
void compare_answer(const struct compare_item *item, int32_t code, struct znode *znode);
/* A name that watchers may have known does not exist. It did at existed_zxid. */
void compare_name_gone(struct compare *compare, struct bytes path, zxid_t existed_zxid);
void compare_tell(struct compare *compare, enum zk_event_type type, struct bytes path);

/* ---- compare_forgotten.c ---- */

void compare_take_forgotten(struct compare *compare);
/* Make an item for each of those names. */
void compare_add_forgotten(struct compare *compare);
void compare_release_forgotten(struct compare *compare);

/* ---- compare_names.c ---- */

/* The cache has replaced or dropped this list. */
void compare_keep_list(struct compare *compare, struct bytes path, const struct jute_strings *names,
		       zxid_t pzxid);
void compare_drop_lists(struct compare *compare);

/* Begin to compare the names of a directory. dir is NULL for a root that is gone. */
void compare_begin_names(struct compare *compare, struct bytes path, const struct znode *dir);
/* Take one name. False: no directory has any left. */
bool compare_next_name(struct compare *compare);
void compare_drop_names(struct compare *compare);

#endif
