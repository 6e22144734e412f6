/* The format of pages and records is in https://www.sqlite.org/fileformat2.html. */
#include "replica/sqlite/store_carve.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	SECTOR_SIZE = 4096,
	PAGE_COUNT_AT = 28,
	FREELIST_AT = 32,
	TABLE_LEAF = 0x0d,
	CELL_COUNT_AT = 3,
	LEAF_HEADER_SIZE = 8,
	PAYLOAD_SIZE_MAX = 1 << 30,
	/* A damaged link may lead into the overflow pages of an intact row. */
	PAGE_USES_MAX = 2,
};

/* ---- the files ---- */

struct file {
	uint8_t *bytes;
	size_t size;
	size_t unreadable_end; /* The last bad sector ends here. */
};

/* File systems report their own damage with the last two. */
static bool is_disk_error(int code)
{
	return code == EIO || code == EUCLEAN || code == EBADMSG;
}

static int read_file(const char *path, int64_t size_max, struct file *ret_file,
		     struct error *ret_error)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat status = {0};
	int error = 0;

	if ((fd < 0 || fstat(fd, &status) < 0) && errno != ENOENT && !is_disk_error(errno))
		error = error_of_file(ret_error, path);
	*ret_file = (struct file){.size = (size_t)number_min(status.st_size, size_max)};
	ret_file->bytes = mem_zalloc(ret_file->size + SECTOR_SIZE);
	for (size_t at = 0; fd >= 0 && !error && at < ret_file->size; at += SECTOR_SIZE) {
		if (pread(fd, ret_file->bytes + at, SECTOR_SIZE, (off_t)at) >= 0)
			continue;
		ret_file->unreadable_end = at + SECTOR_SIZE;
		if (!is_disk_error(errno))
			error = error_of_file(ret_error, path);
	}
	if (fd >= 0)
		(void)close(fd); /* It was only read. */
	return error;
}

static void find_commits(struct store_carving *carving, size_t frame_count)
{
	bool are_all_intact = true, is_commit_intact = true, has_lost_frame = false;

	for (size_t i = 0; i < frame_count; i++) {
		const struct store_wal_frame *frame = &carving->frames[i];

		are_all_intact &= frame->is_intact;
		is_commit_intact &= frame->is_intact;
		has_lost_frame |= frame->is_anonymous;
		if (frame->page)
			carving->has_rest = frame->page_count == 0;
		if (frame->page_count == 0)
			continue;
		carving->previous_count = carving->committed_count;
		carving->committed_count = i + 1;
		if (are_all_intact)
			carving->intact_count = i + 1;
		carving->has_lost_frame = has_lost_frame;
		carving->is_previous_intact =
			carving->previous_count == 0 || carving->is_last_intact;
		carving->is_last_intact = is_commit_intact;
		is_commit_intact = true;
	}
}

/* Return whether the last commit is followed by a bad sector, or by a frame that is cut off. */
static bool has_broken_end(const struct store_carving *carving, const struct file *wal)
{
	enum { SALTS_AT = 8, SALTS_SIZE = 8 };
	size_t frame_size = STORE_WAL_FRAME_HEADER_SIZE + carving->page_size;
	size_t end = STORE_WAL_HEADER_SIZE + carving->committed_count * frame_size;

	if (carving->committed_count == 0 || end == wal->size)
		return false;
	return wal->unreadable_end > end ||
	       memcmp(wal->bytes + end + SALTS_AT, wal->bytes + end - frame_size + SALTS_AT,
		      SALTS_SIZE) == 0;
}

int store_carve_read(struct store_carving *carving, const char *path, uint32_t page_size,
		     struct error *ret_error)
{
	char *wal_path = mem_printf("%s-wal", path);
	struct file database, wal = {0};
	struct bytes content;
	size_t frame_count;
	int error = read_file(path, PTRDIFF_MAX / 2, &database, ret_error);

	if (!error)
		error = read_file(wal_path, INT32_MAX, &wal, ret_error);
	free(wal_path);
	*carving = (struct store_carving){
		.database = database.bytes, .database_size = database.size, .wal = wal.bytes};
	if (error)
		return error;
	content = bytes_of(wal.bytes, wal.size);
	carving->page_size =
		store_wal_page_size(content) ? store_wal_page_size(content) : page_size;
	carving->frames = store_wal_list_frames(content, carving->page_size, &frame_count);
	find_commits(carving, frame_count);
	carving->has_rest |= has_broken_end(carving, &wal);
	return 0;
}

void store_carve_release(struct store_carving *carving)
{
	for (size_t i = 0; i < carving->copy_count; i++)
		free(carving->copies[i]);
	free(carving->copies);
	free(carving->frames);
	free(carving->wal);
	free(carving->database);
	*carving = (struct store_carving){0};
}

uint8_t *store_carve_alloc(struct store_carving *carving, size_t size)
{
	carving->copies = mem_grow(carving->copies, carving->copy_count, &carving->copy_capacity,
				   sizeof(*carving->copies));
	return carving->copies[carving->copy_count++] = mem_alloc(size + 1);
}

/* ---- pages ---- */

struct page {
	uint32_t number;
	uint32_t uses;
	size_t version;       /* The database has version 0 of each page. */
	const uint8_t *bytes; /* NULL: the page is free. */
};

/* The pages are sorted by their numbers, of which any may be missing. */
struct image {
	struct store_carving *carving;
	struct page *pages;
	size_t count;
};

static int compare_numbers(const void *a, const void *b)
{
	const struct page *left = a, *right = b;

	return (left->number > right->number) - (left->number < right->number);
}

static int compare_versions(const void *a, const void *b)
{
	const struct page *left = a, *right = b;
	int order = compare_numbers(a, b);

	return order ? order : (left->version > right->version) - (left->version < right->version);
}

static struct page *find_page(const struct image *image, uint32_t number)
{
	struct page *page = bsearch(&(struct page){.number = number}, image->pages, image->count,
				    sizeof(*image->pages), compare_numbers);

	return page && page->bytes ? page : NULL;
}

static struct image make_image(struct store_carving *carving, size_t frame_count)
{
	size_t count = carving->database_size / carving->page_size;
	struct page *pages = mem_zalloc((count + frame_count + 1) * sizeof(*pages));
	struct image image = {.carving = carving, .pages = pages};
	const uint8_t *first = carving->database;
	uint32_t last = UINT32_MAX;

	for (size_t i = 0; i < count; i++)
		pages[i] = (struct page){.number = (uint32_t)i + 1,
					 .bytes = carving->database + i * carving->page_size};
	for (size_t i = 0; i < frame_count; i++) {
		const struct store_wal_frame *frame = &carving->frames[i];

		if (frame->page_number > 0)
			pages[count++] = (struct page){.number = frame->page_number,
						       .version = i + 1,
						       .bytes = frame->page};
		if (frame->page_number == 1)
			first = frame->page;
		last = frame->page_count;
		if (!frame->is_intact)
			last = (uint32_t)number_max(last, endian_get_u32(first + PAGE_COUNT_AT));
	}
	qsort(pages, count, sizeof(*pages), compare_versions);
	for (size_t i = 0; i < count && pages[i].number <= last; i++)
		if (pages[i + 1].number != pages[i].number)
			pages[image.count++] = pages[i];
	return image;
}

/* A free page may still hold deleted rows. */
static void drop_free_pages(const struct image *image)
{
	const struct page *first = find_page(image, 1);
	struct page *trunk;

	/* Damage to one of the two fields must not free a page. The second counts the pages. */
	if (!first || endian_get_u32(first->bytes + FREELIST_AT + 4) == 0)
		return;
	for (const uint8_t *link = first->bytes + FREELIST_AT;
	     (trunk = find_page(image, endian_get_u32(link)));) {
		size_t count = endian_get_u32(trunk->bytes + 4);

		link = trunk->bytes;
		trunk->bytes = NULL;
		for (size_t i = 2; i < count + 2 && i < image->carving->page_size / 4; i++) {
			struct page *leaf = find_page(image, endian_get_u32(link + 4 * i));

			if (leaf)
				leaf->bytes = NULL;
		}
	}
}

/* ---- records ---- */

struct cursor {
	const uint8_t *at;
	size_t left;
};

/* NULL: the bytes end before that, and nothing is left. */
static const uint8_t *take(struct cursor *cursor, uint64_t size)
{
	const uint8_t *bytes = cursor->at;

	if (size > cursor->left) {
		cursor->left = 0;
		return NULL;
	}
	cursor->at += size;
	cursor->left -= size;
	return bytes;
}

static uint64_t take_varint(struct cursor *cursor)
{
	const uint8_t *byte;
	uint64_t number = 0;

	for (int i = 0; (byte = take(cursor, 1)); i++) {
		number = i < 8 ? number << 7 | (*byte & 0x7f) : number << 8 | *byte;
		if (i == 8 || *byte < 0x80)
			break;
	}
	return number;
}

static struct store_carved_value take_value(struct cursor *body, uint64_t type)
{
	enum { TYPE_NULL = 0, TYPE_ONE = 9, TYPE_BYTES = 12 };
	static const uint8_t sizes[TYPE_BYTES] = {0, 1, 2, 3, 4, 6, 8, 8};
	uint64_t size = type < TYPE_BYTES ? sizes[type] : (type - TYPE_BYTES) / 2;
	const uint8_t *bytes = take(body, size);
	uint64_t number = type == TYPE_ONE;

	if (!bytes || type == TYPE_NULL)
		return (struct store_carved_value){.bytes = BYTES_NULL};
	if (type >= TYPE_BYTES)
		return (struct store_carved_value){.bytes = bytes_of(bytes, size)};
	if (size > 0 && bytes[0] >= 0x80)
		number = UINT64_MAX;
	for (size_t i = 0; i < size; i++)
		number = number << 8 | bytes[i];
	return (struct store_carved_value){
		.is_number = true, .number = (int64_t)number, .bytes = BYTES_NULL};
}

static void read_record(struct cursor payload, struct store_carved_row *row)
{
	struct cursor header = payload;
	uint64_t header_size = take_varint(&header);

	if (!take(&payload, header_size) || payload.at < header.at)
		return;
	header.left = (size_t)(payload.at - header.at);
	while (header.left > 0 && row->count < STORE_CARVED_COLUMNS_MAX)
		row->values[row->count++] = take_value(&payload, take_varint(&header));
}

/* Return how much of a payload its leaf page holds. */
static size_t local_size_of(size_t size, size_t page_size)
{
	size_t max = page_size - 35, min = (page_size - 12) * 32 / 255 - 23;
	size_t rest = size <= max ? size : min + (size - min) % (page_size - 4);

	return rest <= max ? rest : min;
}

/* Add the overflow pages to the beginning of a payload, as far as they are there. */
static struct cursor add_overflow(const struct image *image, struct cursor local,
				  const uint8_t *link, size_t size)
{
	const size_t part = image->carving->page_size - 4;
	size_t found = local.left;
	struct page *page;
	uint8_t *copy;

	for (const uint8_t *at = link; found < size; at = page->bytes, found += part) {
		page = find_page(image, endian_get_u32(at));
		if (!page || page->uses++ >= PAGE_USES_MAX)
			break;
	}
	if (found == local.left)
		return local;
	copy = store_carve_alloc(image->carving, found);
	memcpy(copy, local.at, local.left);
	for (size_t at = local.left; at < found; at += part) {
		link = find_page(image, endian_get_u32(link))->bytes;
		memcpy(copy + at, link + 4, part);
	}
	return (struct cursor){copy, found < size ? found : size};
}

static struct store_carved_row read_cell(const struct image *image, struct cursor cell)
{
	uint64_t size = take_varint(&cell);
	struct store_carved_row row = {.id = (int64_t)take_varint(&cell)};
	struct cursor payload = {.left = local_size_of(size, image->carving->page_size)};
	const uint8_t *link;

	payload.at = take(&cell, payload.left);
	if (!payload.at || size > PAYLOAD_SIZE_MAX)
		return row;
	link = take(&cell, 4);
	read_record(link ? add_overflow(image, payload, link, size) : payload, &row);
	return row;
}

static size_t get_u16(const uint8_t *at)
{
	return (size_t)at[0] << 8 | at[1];
}

/* An overflow page begins with a page number, so a client's value cannot pass for a leaf. */
static void carve_page(const struct image *image, const uint8_t *page, store_carve_fn *visit,
		       void *data)
{
	const size_t page_size = image->carving->page_size;
	size_t count = page && page[0] == TABLE_LEAF ? get_u16(page + CELL_COUNT_AT) : 0;
	size_t lowest = page_size;

	/* The cells begin where their offsets end, whatever a damaged count says. */
	for (size_t at = LEAF_HEADER_SIZE; count > 0 && at + 2 <= lowest; count--, at += 2) {
		size_t offset = get_u16(page + at);
		struct store_carved_row row;

		if (offset <= at || offset >= page_size)
			continue;
		row = read_cell(image, (struct cursor){page + offset, page_size - offset});
		visit(&row, data);
		if (row.count > 0 && offset < lowest)
			lowest = offset;
	}
}

void store_carve_rows(struct store_carving *carving, size_t frame_count, store_carve_fn *visit,
		      void *data)
{
	struct image image = make_image(carving, frame_count);

	drop_free_pages(&image);
	for (size_t i = 0; i < image.count; i++)
		carve_page(&image, image.pages[i].bytes, visit, data);
	free(image.pages);
}
