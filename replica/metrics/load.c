#include "replica/metrics/load.h"

#include <string.h>

/* ---- windows ---- */

void load_window_add(struct load_window *window, int64_t slot, const struct load_counts *counts)
{
	if (slot - window->slot > LOAD_SLOT_COUNT)
		window->slot = slot - LOAD_SLOT_COUNT;
	while (window->slot < slot)
		window->slots[++window->slot % LOAD_SLOT_COUNT] = (struct load_counts){0};
	load_counts_add(&window->slots[slot % LOAD_SLOT_COUNT], counts);
}

struct load_counts load_window_sum(const struct load_window *window, int64_t slot)
{
	struct load_counts sum = {0};

	for (int64_t at = window->slot; at >= 0 && at > slot - LOAD_SLOT_COUNT; at--)
		load_counts_add(&sum, &window->slots[at % LOAD_SLOT_COUNT]);
	return sum;
}

/* ---- tables ---- */

static struct bytes name_of(const struct load_row *row)
{
	return bytes_of(row->name, row->name_size);
}

static struct load_row *find_row(struct load_table *table, struct bytes name)
{
	struct map_entry *entry = map_find(&table->by_name, name);
	struct load_row *row = table->rows;

	if (entry)
		return map_item(entry, struct load_row, entry);
	if (table->by_name.count == ZK_LOAD_ROWS_MAX) {
		table->has_overflowed = true;
		return &table->others;
	}
	while (row->name_size > 0)
		row++;
	row->name_size = bytes_size(name);
	memcpy(row->name, name.data, row->name_size);
	map_insert(&table->by_name, &row->entry, name_of(row));
	return row;
}

void load_table_add(struct load_table *table, int64_t slot, struct bytes name,
		    struct load_row **hint, const struct load_counts *counts)
{
	if (bytes_size(name) > ZK_LOAD_NAME_SIZE_MAX)
		name = bytes_of(name.data, ZK_LOAD_NAME_SIZE_MAX);
	if (!*hint || !bytes_equal(name_of(*hint), name))
		*hint = find_row(table, name);
	load_window_add(&(*hint)->window, slot, counts);
}

/* The row's counts move to `others`, each into its own slot, so the table's sum stays exact. */
static void give_up(struct load_table *table, struct load_row *row, int64_t slot)
{
	const struct load_counts none = {0};

	load_window_add(&row->window, slot, &none);
	load_window_add(&table->others.window, slot, &none);
	for (size_t i = 0; i < LOAD_SLOT_COUNT; i++)
		load_counts_add(&table->others.window.slots[i], &row->window.slots[i]);
	map_remove(&table->by_name, &row->entry);
	*row = (struct load_row){0};
}

static uint64_t requests_of(const struct load_row *row, int64_t slot)
{
	struct load_counts sum = load_window_sum(&row->window, slot);

	return load_counts_requests(&sum);
}

/* The table has a row in use. */
static struct load_row *find_least_busy(const struct load_table *table, int64_t slot)
{
	struct load_row *least = NULL;

	map_for_each (&table->by_name, at) {
		struct load_row *row = map_item(at, struct load_row, entry);

		if (!least || requests_of(row, slot) < requests_of(least, slot))
			least = row;
	}
	return least;
}

static void begin_slot(struct load_table *table, int64_t slot)
{
	size_t count_max = table->has_overflowed ? ZK_LOAD_ROWS_MAX / 4 * 3 : ZK_LOAD_ROWS_MAX;

	map_for_each (&table->by_name, at) {
		struct load_row *row = map_item(at, struct load_row, entry);

		if (requests_of(row, slot) == 0)
			give_up(table, row, slot);
	}
	while (table->by_name.count > count_max)
		give_up(table, find_least_busy(table, slot), slot);
	table->has_overflowed = false;
}

static void report_table(const struct load_table *table, int64_t slot,
			 struct zk_load_table *ret_table)
{
	ret_table->others = load_window_sum(&table->others.window, slot);
	map_for_each (&table->by_name, at) {
		const struct load_row *row = map_item(at, struct load_row, entry);
		const struct load_counts sum = load_window_sum(&row->window, slot);

		zk_load_table_insert(ret_table, name_of(row), &sum);
	}
}

/* ---- the whole ---- */

void load_init(struct load *load)
{
	map_init(&load->subtrees.by_name);
	map_init(&load->hosts.by_name);
}

void load_release(struct load *load)
{
	map_release(&load->subtrees.by_name);
	map_release(&load->hosts.by_name);
}

void load_tick(struct load *load, msec_t now_ms)
{
	if (!load->has_begun)
		load->begun_ms = now_ms;
	load->has_begun = true;
	load->elapsed_ms = now_ms - load->begun_ms;
	if (load->elapsed_ms / LOAD_SLOT_MS == load->slot)
		return;
	load->slot = load->elapsed_ms / LOAD_SLOT_MS;
	begin_slot(&load->subtrees, load->slot);
	begin_slot(&load->hosts, load->slot);
}

msec_t load_span_ms(const struct load *load)
{
	int64_t first_slot = load->slot < LOAD_SLOT_COUNT ? 0 : load->slot - LOAD_SLOT_COUNT + 1;

	return load->elapsed_ms - first_slot * LOAD_SLOT_MS + 1;
}

void load_report(const struct load *load, struct zk_load_report *ret_report)
{
	memset(ret_report, 0, sizeof(*ret_report));
	ret_report->span_ms = load_span_ms(load);
	report_table(&load->subtrees, load->slot, &ret_report->tables[ZK_LOAD_SUBTREES]);
	report_table(&load->hosts, load->slot, &ret_report->tables[ZK_LOAD_HOSTS]);
}
