#ifndef CLI_SHOW_H
#define CLI_SHOW_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/acl.h"
#include "src/zk/jute.h"
#include "src/zk/record.h"

/*
 * What the shell prints, as Apache's prints it: each appends whole lines to text.
 */

/* cZxid = 0x2 ... numChildren = 4 (StatPrinter); times are those of the time zone. */
void show_stat(struct buf *text, const struct zk_stat *stat);

/* [a, b, c]. Names in their order, or sorted. */
void show_names(struct buf *text, const struct jute_strings *names, bool sorted);

/* 'world,'anyone, and below it the permissions. */
void show_acls(struct buf *text, const struct zk_acls *acls);

/* A value: as text; letter by letter (ByteBufUtil.prettyHexDump); in base64. */
void show_text(struct buf *text, struct bytes value);
void show_dump(struct buf *text, struct bytes value);
void show_base64(struct buf *text, struct bytes value);

/* Is it text that show_text shows as it is? */
bool show_is_text(struct bytes value);

/*
 * What a session was told: of itself (type "None", path null), or of a znode. The transaction's
 * zxid is -1 where none is known.
 */
struct event {
	const char *state;
	const char *type;
	struct bytes path;
	zxid_t zxid;
};
void show_event(struct buf *text, const struct event *event);

/*
 * The same text for a terminal, which would take some of it for commands: control characters but
 * tabs and line ends as ^X.
 */
void show_for_terminal(struct buf *text, struct bytes shown);

#endif
