#ifndef REPLICA_HISTORY_DIRECT_H
#define REPLICA_HISTORY_DIRECT_H

#include <stdint.h>

#include "src/base/bytes.h"

/*
 * Large appends bypass the page cache (O_DIRECT). Filling, writing back and freeing its pages would
 * be most of the CPU that history takes, for bytes that are rarely read again.
 *
 * Such a write covers whole pages: it repeats the start of its first page, and pads the last one
 * with zeros. A zeroed struct is ready for use.
 */
struct undo_log_direct {
	uint8_t *buffer; /* NULL until it is needed or passed on from the previous file */
	int fd;
	bool is_open;
	bool has_failed;
	uint64_t end; /* The buffer begins with the partial page that ends here; 0: it does not. */
};

enum { UNDO_LOG_DIRECT_ALIGNMENT = 4096 };

/* False: the caller has to write the bytes itself. fd is its own descriptor of the file. */
bool undo_log_direct_append(struct undo_log_direct *direct, const char *path, int fd,
			    struct bytes bytes, uint64_t offset);
/* The file was written in another way. */
void undo_log_direct_forget(struct undo_log_direct *direct);
/* The buffer stays, as a new huge page is costly. */
void undo_log_direct_close(struct undo_log_direct *direct);
/* Give it to the next file, or free it if that is NULL. */
void undo_log_direct_pass_buffer(struct undo_log_direct *closed, struct undo_log_direct *next);

#endif
