/*
 * SQLite's WAL (https://www.sqlite.org/fileformat2.html, "The Write-Ahead
 * Log"): a header, then frames, each a page as one commit left it. All numbers
 * are big-endian.
 *
 *	header	 0  magic 0x377f0682, or ...83: checksums over big-endian words
 *		 4  version 3007000
 *		 8  page size
 *		12  checkpoint sequence
 *		16  salt 1, salt 2	new ones at every reset of the WAL
 *		24  checksum of the 24 bytes before, two words
 *
 *	frame	 0  page number
 *		 4  size of the database in pages after a commit; 0 for the others
 *		 8  salt 1, salt 2	the header's; others: what an older WAL left
 *		16  checksum of bytes 0 to 7 and the page, going on from the one
 *		    of the frame before (or of the header), two words
 *		24  the page
 *
 * The WAL ends behind the last commit frame up to which all salts and checksums
 * are right. What lies behind it with the salts of this WAL was written, and
 * perhaps not synced. As a commit begins only when the one before is synced,
 * those frames are of one torn commit, or something synced is damaged:
 *
 *	a commit frame, and a frame of this WAL behind it	damage
 *	a page number not above the frame's before		damage
 *
 * A disk writes a sector as a whole. So the header, which is synced before the
 * first frame is written, is never torn: a file with a bad header and frames is
 * damaged. And what a frame says of itself counts if it lies in one sector:
 * elsewhere the page number may be an old one beside new salts. A bad salt must
 * not hide a frame: one of the two is enough.
 *
 * A WAL may have been made ahead (store_spare.h). Then zeros, or the frames of a
 * segment that is gone, lie behind its end: neither has the salts of this WAL,
 * which SQLite draws anew. Zeros are no frame even if a salt should be zero.
 */
#include "replica/sqlite/store_wal.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/sqlite/store_db.h"
#include "replica/sqlite/store_probe.h"
#include "src/base/endian.h"
#include "src/base/mem.h"

enum {
	HEADER_SUMMED_SIZE = 24,
	FRAME_SUMMED_SIZE = 8,
	FRAME_CLAIM_SIZE = 16, /* page, size, salts */
	SECTOR_SIZE = 512,
	PAGE_SIZE_MIN = 512,
	PAGE_SIZE_MAX = 65536,
	READ_SIZE = 1 << 20,
};

#define WAL_MAGIC     UINT32_C(0x377f0682)
#define WAL_MAGIC_BIG UINT32_C(0x377f0683)
#define WAL_VERSION   UINT32_C(3007000)

struct wal {
	FILE *file;
	char *name;
	bool big_endian;
	uint32_t page_size;
	uint32_t salt[2];
	uint32_t sum[2];
	uint8_t *frame; /* the last one read, and where it was */
	long frame_at;
	size_t read_size; /* It is less than a frame at the end of the file. */
	bool is_torn;
};

static uint32_t word_at(const struct wal *wal, const uint8_t *at)
{
	if (wal->big_endian)
		return endian_get_u32(at);
	return (uint32_t)at[3] << 24 | (uint32_t)at[2] << 16 | (uint32_t)at[1] << 8 | at[0];
}

static void add_to_sum(const struct wal *wal, uint32_t sum[2], const uint8_t *bytes, size_t size)
{
	for (size_t i = 0; i < size; i += 8) {
		sum[0] += word_at(wal, bytes + i) + sum[1];
		sum[1] += word_at(wal, bytes + i + 4) + sum[0];
	}
}

static bool sum_is_at(const uint32_t sum[2], const uint8_t *at)
{
	return endian_get_u32(at) == sum[0] && endian_get_u32(at + 4) == sum[1];
}

/* False for one that SQLite would not take either. */
static bool parse_header(struct wal *wal, const uint8_t header[STORE_WAL_HEADER_SIZE])
{
	uint32_t magic = endian_get_u32(header);

	wal->big_endian = magic == WAL_MAGIC_BIG;
	if (magic != WAL_MAGIC && magic != WAL_MAGIC_BIG)
		return false;
	wal->page_size = endian_get_u32(header + 8);
	if (endian_get_u32(header + 4) != WAL_VERSION || wal->page_size < PAGE_SIZE_MIN ||
	    wal->page_size > PAGE_SIZE_MAX || (wal->page_size & (wal->page_size - 1)) != 0)
		return false;
	wal->salt[0] = endian_get_u32(header + 16);
	wal->salt[1] = endian_get_u32(header + 20);
	wal->sum[0] = 0;
	wal->sum[1] = 0;
	add_to_sum(wal, wal->sum, header, HEADER_SUMMED_SIZE);
	return sum_is_at(wal->sum, header + HEADER_SUMMED_SIZE);
}

static bool read_frame(struct wal *wal)
{
	size_t size = STORE_WAL_FRAME_HEADER_SIZE + wal->page_size;

	wal->frame_at = ftell(wal->file);
	wal->read_size = fread(wal->frame, 1, size, wal->file);
	return wal->read_size == size;
}

static uint32_t frame_page(const struct wal *wal)
{
	return endian_get_u32(wal->frame);
}

static bool frame_is_commit(const struct wal *wal)
{
	return endian_get_u32(wal->frame + 4) != 0;
}

static bool frame_is_of_this_wal(const struct wal *wal)
{
	uint32_t salt[2] = {endian_get_u32(wal->frame + 8), endian_get_u32(wal->frame + 12)};

	return (salt[0] == wal->salt[0] || salt[1] == wal->salt[1]) &&
	       (salt[0] != 0 || salt[1] != 0 || frame_page(wal) != 0);
}

static bool frame_claim_is_whole(const struct wal *wal)
{
	return wal->frame_at % SECTOR_SIZE <= SECTOR_SIZE - FRAME_CLAIM_SIZE;
}

/* Whether it goes on from the frames before as SQLite demands; the sum goes on only if so. */
static bool frame_continues(struct wal *wal)
{
	uint32_t sum[2] = {wal->sum[0], wal->sum[1]};

	if (endian_get_u32(wal->frame + 8) != wal->salt[0] ||
	    endian_get_u32(wal->frame + 12) != wal->salt[1] || frame_page(wal) == 0)
		return false;
	add_to_sum(wal, sum, wal->frame, FRAME_SUMMED_SIZE);
	add_to_sum(wal, sum, wal->frame + STORE_WAL_FRAME_HEADER_SIZE, wal->page_size);
	if (!sum_is_at(sum, wal->frame + 16))
		return false;
	memcpy(wal->sum, sum, sizeof(sum));
	return true;
}

/* Where SQLite ends the WAL: leave the file behind the last commit that is whole. */
static int find_end(struct wal *wal)
{
	long end = STORE_WAL_HEADER_SIZE;

	while (read_frame(wal) && frame_continues(wal))
		if (frame_is_commit(wal))
			end = ftell(wal->file);
	if (ferror(wal->file) || end < 0 || fseek(wal->file, end, SEEK_SET) != 0)
		return errno ? -errno : -EIO;
	return 0;
}

/* Whether all frames of this WAL from here on can be of one commit. */
static bool rest_is_one_commit(struct wal *wal)
{
	bool committed = false;
	uint32_t page = 0;

	while (read_frame(wal)) {
		wal->is_torn |= frame_is_of_this_wal(wal);
		if (!frame_is_of_this_wal(wal) || !frame_claim_is_whole(wal))
			continue;
		if (committed || frame_page(wal) <= page)
			return false;
		committed = frame_is_commit(wal);
		page = frame_page(wal);
	}
	wal->is_torn |= wal->read_size >= FRAME_CLAIM_SIZE && frame_is_of_this_wal(wal);
	return true;
}

static int check_frames(struct wal *wal, struct error *ret_error)
{
	long end;
	int error;

	error = find_end(wal);
	if (error)
		return error_set(ret_error, error, "%s: %s", wal->name, strerror(-error));
	end = ftell(wal->file);
	if (!rest_is_one_commit(wal))
		return error_set(ret_error, -EBADMSG,
				 "%s is damaged: the commits after byte %ld can't be read",
				 wal->name, end);
	return 0;
}

static int check_file(struct wal *wal, struct error *ret_error)
{
	uint8_t header[STORE_WAL_HEADER_SIZE];
	int error;

	/* Without a frame nothing was committed since all of it went into the database. */
	if (fread(header, 1, sizeof(header), wal->file) < sizeof(header) || fgetc(wal->file) == EOF)
		return 0;
	if (fseek(wal->file, STORE_WAL_HEADER_SIZE, SEEK_SET) != 0)
		return error_of_file(ret_error, wal->name);
	if (memcmp(header, STORE_WAL_MARK, STORE_WAL_HEADER_SIZE) == 0)
		return 0;
	if (!parse_header(wal, header))
		return error_set(ret_error, -EBADMSG, "%s is damaged: its header is invalid",
				 wal->name);
	wal->frame = mem_alloc(STORE_WAL_FRAME_HEADER_SIZE + wal->page_size);
	error = check_frames(wal, ret_error);
	free(wal->frame);
	return error;
}

static int open_wal(struct wal *wal, const char *database, struct error *ret_error)
{
	int error = 0;

	*wal = (struct wal){.name = mem_printf("%s-wal", database)};
	wal->file = fopen(wal->name, "re");
	if (!wal->file && errno == ENOENT)
		return 0;
	/* Read-only media, where backups are kept, have nothing to sync. */
	if (!wal->file || (fsync(fileno(wal->file)) != 0 && errno != EROFS && errno != EINVAL))
		error = error_of_file(ret_error, wal->name);
	return error;
}

static void close_wal(struct wal *wal)
{
	/* The file was only read, so closing it loses nothing. */
	if (wal->file)
		(void)fclose(wal->file);
	free(wal->name);
}

int store_wal_check_end(const char *database, bool *ret_is_torn, struct error *ret_error)
{
	struct wal wal;
	char *buffer = mem_alloc(READ_SIZE);
	int error = open_wal(&wal, database, ret_error);

	if (!error && wal.file && !store_is_plain()) {
		/* Only speed is lost if it doesn't take the buffer. */
		(void)setvbuf(wal.file, buffer, _IOFBF, READ_SIZE);
		error = check_file(&wal, ret_error);
	}
	if (wal.file && ferror(wal.file))
		error = error_set(ret_error, -EIO, "%s can't be read", wal.name);
	*ret_is_torn = wal.is_torn;
	close_wal(&wal);
	free(buffer);
	return error;
}

int store_wal_check(const char *database, struct error *ret_error)
{
	bool is_torn;

	return store_wal_check_end(database, &is_torn, ret_error);
}

static bool is_intact_up_to(struct wal *wal, const struct store_wal_end *end)
{
	uint8_t header[STORE_WAL_HEADER_SIZE];
	uint32_t count = 0;

	if (fread(header, 1, sizeof(header), wal->file) < sizeof(header) ||
	    !parse_header(wal, header) || memcmp(header + 16, end->salts, sizeof(end->salts)) != 0)
		return false;
	wal->frame = mem_alloc(STORE_WAL_FRAME_HEADER_SIZE + wal->page_size);
	while (count < end->frame_count && read_frame(wal) && frame_continues(wal))
		count++;
	free(wal->frame);
	return count == end->frame_count;
}

int store_wal_check_up_to(const char *database, const struct store_wal_end *end,
			  struct error *ret_error)
{
	struct wal wal = {.name = mem_printf("%s-wal", database)};
	int error = 0;

	wal.file = fopen(wal.name, "re");
	if (wal.file && !is_intact_up_to(&wal, end))
		error = error_set(ret_error, -EBADMSG,
				  "%s is damaged: the commits after byte %ld can't be read",
				  wal.name, wal.frame_at);
	if (!wal.file || ferror(wal.file))
		error = error_of_file(ret_error, wal.name);
	close_wal(&wal);
	return error;
}

static int count_commits(struct wal *wal, struct bytes frames)
{
	size_t frame_size = STORE_WAL_FRAME_HEADER_SIZE + wal->page_size;
	uint32_t page = 0;
	int count = 0;

	if (bytes_size(frames) % frame_size != 0)
		return -1;
	for (size_t at = 0; at < bytes_size(frames); at += frame_size) {
		memcpy(wal->frame, (const uint8_t *)frames.data + at, frame_size);
		if (!frame_continues(wal) || frame_page(wal) <= page)
			return -1;
		count += frame_is_commit(wal);
		page = frame_is_commit(wal) ? 0 : frame_page(wal);
	}
	return page == 0 ? count : -1;
}

int store_wal_count_commits(struct bytes content)
{
	const uint8_t *header = content.data;
	struct wal wal = {0};
	int count;

	if (bytes_size(content) < STORE_WAL_HEADER_SIZE || !parse_header(&wal, header))
		return -1;
	wal.frame = mem_alloc(STORE_WAL_FRAME_HEADER_SIZE + wal.page_size);
	count = count_commits(&wal, bytes_of(header + STORE_WAL_HEADER_SIZE,
					     bytes_size(content) - STORE_WAL_HEADER_SIZE));
	free(wal.frame);
	return count;
}

uint32_t store_wal_page_size(struct bytes content)
{
	struct wal wal = {0};

	return bytes_size(content) >= STORE_WAL_HEADER_SIZE && parse_header(&wal, content.data)
		       ? wal.page_size
		       : 0;
}

bool store_wal_has_header(const char *database)
{
	uint8_t header[STORE_WAL_HEADER_SIZE];
	struct wal wal = {.name = mem_printf("%s-wal", database)};
	bool has;

	wal.file = fopen(wal.name, "re");
	has = wal.file && fread(header, 1, sizeof(header), wal.file) == sizeof(header) &&
	      parse_header(&wal, header);
	close_wal(&wal);
	return has;
}

/* Move to a frame of a WAL in memory. Return whether it continues from the stored checksum. */
static bool take_frame(struct wal *wal, const uint8_t *content, size_t index)
{
	size_t size = STORE_WAL_FRAME_HEADER_SIZE + wal->page_size;
	const uint8_t *frame = content + STORE_WAL_HEADER_SIZE + index * size;
	const uint8_t *sum =
		index == 0 ? content + HEADER_SUMMED_SIZE : frame - size + FRAME_CLAIM_SIZE;

	memcpy(wal->frame, frame, size);
	wal->sum[0] = endian_get_u32(sum);
	wal->sum[1] = endian_get_u32(sum + 4);
	return frame_continues(wal);
}

/* Return whether one bad bit in the page number explains the wrong checksum of this frame. */
static bool has_flipped_number(struct wal *wal)
{
	const uint32_t number = frame_page(wal);
	bool has = false;

	for (int bit = 0; bit < 32 && !has; bit++) {
		endian_put_u32(wal->frame, number ^ UINT32_C(1) << bit);
		has = frame_continues(wal);
	}
	endian_put_u32(wal->frame, number);
	return has;
}

/* Without a header, the salts and the byte order are those of the first intact frame. */
static bool find_salts(struct wal *wal, const uint8_t *content, size_t count)
{
	for (size_t i = 0; i < 2 * count; i++) {
		const uint8_t *frame = content + STORE_WAL_HEADER_SIZE +
				       i / 2 * (STORE_WAL_FRAME_HEADER_SIZE + wal->page_size);

		wal->big_endian = i % 2;
		wal->salt[0] = endian_get_u32(frame + 8);
		wal->salt[1] = endian_get_u32(frame + 12);
		if (take_frame(wal, content, i / 2))
			return true;
	}
	return false;
}

struct store_wal_frame *store_wal_list_frames(struct bytes content, uint32_t page_size,
					      size_t *ret_count)
{
	const size_t size = STORE_WAL_FRAME_HEADER_SIZE + page_size;
	const uint8_t *bytes = content.data;
	struct store_wal_frame *frames;
	struct wal wal = {.frame = mem_alloc(size)};
	size_t count = 0;
	bool has_header;

	if (bytes_size(content) > STORE_WAL_HEADER_SIZE)
		count = (bytes_size(content) - STORE_WAL_HEADER_SIZE) / size;
	has_header = count > 0 && parse_header(&wal, bytes);
	wal.page_size = page_size;
	if (!has_header && !find_salts(&wal, bytes, count))
		count = 0;
	frames = mem_zalloc((count + 1) * sizeof(*frames));
	for (size_t i = 0; i < count; i++) {
		frames[i].is_intact = take_frame(&wal, bytes, i);
		frames[i].is_anonymous =
			!frames[i].is_intact && (!frame_is_of_this_wal(&wal) ||
						 frame_page(&wal) == 0 || has_flipped_number(&wal));
		if (!frame_is_of_this_wal(&wal))
			continue;
		frames[i].page_number = frame_page(&wal);
		frames[i].page_count = endian_get_u32(wal.frame + 4);
		frames[i].page = bytes + STORE_WAL_HEADER_SIZE + (i + 1) * size - page_size;
	}
	free(wal.frame);
	*ret_count = count;
	return frames;
}

int store_wal_sync(const char *database, struct error *ret_error)
{
	struct wal wal;
	int error = open_wal(&wal, database, ret_error);

	close_wal(&wal);
	return error;
}
