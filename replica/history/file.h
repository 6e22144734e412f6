#ifndef REPLICA_HISTORY_FILE_H
#define REPLICA_HISTORY_FILE_H

#include <sys/types.h>

#include "replica/history/direct.h"
#include "replica/history/key_index.h"

/*
 * One file of history, history.NUMBER. Blocks are appended to it until it is sealed:
 *
 *	head	"zkfshis2" first_zxid(8) first_ms(8) created_ms(8) erased_zxid(8) origin(4) crc(4)
 *	block...
 *	page...						the rest only once it is sealed
 *	{offset(4) last_zxid(8) earliest_ms(8)}...	one for each extent
 *	fence(8)...
 *	set_back_zxid(8) set_back_ms(8) gap{from_zxid(8) to_zxid(8) from_ms(8) to_ms(8)}...
 *	blocks_end(4) extent_count(4) item_count(4) crc(4)
 *
 * The last crc covers everything after the pages. An extent is one block or a run of small ones,
 * and is what a reader reads at once.
 *
 * A file of format 1, "zkfshis1", is also valid as format 2. It lacks the line with the gaps, and
 * its records omit nothing.
 *
 * These are not SQLite databases: a b-tree and its WAL would cost more than the write that they
 * record. Functions return 0 or a negative errno, and -EBADMSG for damage.
 */
enum { UNDO_LOG_FILE_HEAD_SIZE = 48 };

struct undo_log_extent {
	uint32_t offset;
	zxid_t last_zxid;
	msec_t earliest_ms;
};

struct undo_log_file_head {
	/* This file and the later ones have all records after that zxid, and after that time. */
	zxid_t first_zxid;
	msec_t first_ms;
	msec_t created_ms;           /* by this server's wall clock */
	zxid_t erased_zxid;          /* Every erase up to this zxid is complete in this file. */
	enum undo_log_origin origin; /* why there is no earlier file, if there is none */
};

struct undo_log_file {
	char *path;
	int fd;
	struct undo_log_direct direct;
	uint32_t number;
	struct undo_log_file_head head;
	struct undo_log_extent *extents;
	size_t extent_count;
	size_t extent_capacity;
	struct undo_log_index index;
	uint32_t blocks_end;
	msec_t earliest_ms;        /* of all records; INT64_MAX if there is none */
	struct undo_log_gap *gaps; /* those that end in this file */
	size_t gap_count;
	size_t gap_capacity;
	zxid_t set_back_zxid; /* as in struct undo_log_span */
	msec_t set_back_ms;
	msec_t date_ms; /* head.created_ms, corrected for the steps of the clock since then */
	bool is_sealed;
	bool has_logged_error; /* A read has failed. */
	bool is_dirty;         /* It was written since the last sync. */
};

/* Such an error says that descriptors or memory are short, and nothing about the file. */
bool undo_log_error_is_temporary(int error);

/* False if that is not the name of a history file. */
bool undo_log_file_parse_name(const char *name, uint32_t *ret_number);
char *undo_log_file_path(const char *dir, uint32_t number);

/* Both need undo_log_file_close, after an error too. Opening reads the head only. */
int undo_log_file_create(struct undo_log_file *file, const char *dir, uint32_t number, mode_t mode,
			 const struct undo_log_file_head *head);
int undo_log_file_open(struct undo_log_file *file, const char *dir, uint32_t number,
		       bool is_writable);
void undo_log_file_close(struct undo_log_file *file);

/* After opening, either read what sealing wrote, */
int undo_log_file_load_sealed(struct undo_log_file *file);
/*
 * or read blocks until visit returns true, which makes that block the last. -ENOENT if the blocks
 * end first. The cut then removes what follows from the disk.
 */
typedef bool undo_log_block_fn(const struct undo_log_block *block, void *data);
int undo_log_file_load_until(struct undo_log_file *file, undo_log_block_fn *visit, void *data);
int undo_log_file_cut(struct undo_log_file *file);

/* Append in two steps, so that many blocks take one write: note each, then write all of them. */
int undo_log_file_note_block(struct undo_log_file *file, const struct undo_log_block *block);
int undo_log_file_write_noted(struct undo_log_file *file, struct bytes blocks);
int undo_log_file_seal(struct undo_log_file *file);
int undo_log_file_write_head(struct undo_log_file *file);

zxid_t undo_log_file_last_zxid(const struct undo_log_file *file);
/* The size on disk, with what sealing will add. */
uint64_t undo_log_file_size(const struct undo_log_file *file);

/* The nearest extent with the key, or -ENOENT. */
int undo_log_file_search(struct undo_log_file *file, const struct undo_log_search *search);
/* Check the index of a sealed file. */
int undo_log_file_check_pages(const struct undo_log_file *file);
/* Replaces the content of buf. The checksums are for the caller to check. */
int undo_log_file_read_extent(const struct undo_log_file *file, size_t extent, struct buf *buf);
int undo_log_file_rewrite_extent(struct undo_log_file *file, size_t extent, struct bytes bytes);

#endif
