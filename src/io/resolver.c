#include "src/io/resolver.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/map.h"
#include "src/base/mem.h"
#include "src/io/lookup.h"

struct resolver {
	struct loop *loop;
	struct map names; /* of struct resolver_name */
	struct lookups *lookups;
	size_t pending_count;
	uv_timer_t timer;
};

struct resolver_name {
	struct map_entry entry;
	struct resolver *resolver;
	char *text;
	struct resolution resolution;
	struct list watches;
	bool is_kept;
	bool is_reporting; /* on_answer is being called, and some watches are on another list */
};

/* ---- names ---- */

static struct resolver_name *get_name(struct resolver *resolver, const char *text)
{
	struct map_entry *entry = map_find(&resolver->names, bytes_of_text(text));
	struct resolver_name *name;

	if (entry)
		return map_item(entry, struct resolver_name, entry);
	name = mem_zalloc(sizeof(*name));
	name->resolver = resolver;
	name->text = mem_strdup(text);
	name->resolution.error = "The name server has not answered";
	list_init(&name->watches);
	map_insert(&resolver->names, &name->entry, bytes_of_text(name->text));
	return name;
}

static void free_name(struct resolver_name *name)
{
	ASSERT(list_is_empty(&name->watches));
	map_remove(&name->resolver->names, &name->entry);
	free(name->text);
	free(name);
}

static msec_t age_ms(const struct resolver_name *name)
{
	return loop_now_ms(name->resolver->loop) - name->resolution.asked_ms;
}

static void forget_if_unused(struct resolver_name *name)
{
	if (!list_is_empty(&name->watches) || name->is_reporting || name->resolution.is_pending)
		return;
	if (!name->is_kept || age_ms(name) >= RESOLVER_MEMORY_MS)
		free_name(name);
}

/* ---- look-ups ---- */

static void look_up(struct resolver_name *name)
{
	struct resolver *resolver = name->resolver;
	struct resolution *resolution = &name->resolution;

	if (resolution->is_pending)
		return;
	resolution->asked_ms = loop_now_ms(resolver->loop);
	if (!name->is_kept && resolver->pending_count >= RESOLVER_LOOKUPS_MAX) {
		resolution->error = "Too many other names are being looked up";
	} else if (lookups_begin(resolver->lookups, name->text, name) < 0) {
		resolution->error = "No thread can be started for the look-up";
	} else {
		resolution->is_pending = true;
		resolver->pending_count++;
	}
}

/* A callback may end any watch, and begin new ones; those wait for the next answer. */
static void report(struct resolver_name *name)
{
	struct list waiting;
	struct list *link;

	list_init(&waiting);
	list_splice(&waiting, &name->watches);
	name->is_reporting = true;
	while ((link = list_first(&waiting))) {
		struct resolver_watch *watch = list_item(link, struct resolver_watch, link);

		list_remove(link);
		list_append(&name->watches, link);
		if (watch->on_answer)
			watch->on_answer(watch->data);
	}
	name->is_reporting = false;
}

static void on_done(const struct address_list *addresses, const char *error, void *data)
{
	struct resolver_name *name = data;

	name->resolver->pending_count--;
	name->resolution.is_pending = false;
	name->resolution.error = error;
	if (!error)
		name->resolution.addresses = *addresses;
	report(name);
	forget_if_unused(name);
}

static void on_timer(uv_timer_t *timer)
{
	struct resolver *resolver = timer->data;

	map_for_each (&resolver->names, entry) {
		struct resolver_name *name = map_item(entry, struct resolver_name, entry);

		if (list_is_empty(&name->watches))
			forget_if_unused(name);
		else if (name->is_kept &&
			 (name->resolution.error || age_ms(name) >= RESOLVER_REFRESH_MS))
			look_up(name);
	}
}

/* ---- life ---- */

/* A loop that never meets a name has no resolver. */
static struct resolver *resolver_of(struct loop *loop)
{
	struct resolver *resolver = loop->resolver;

	if (resolver)
		return resolver;
	resolver = mem_zalloc(sizeof(*resolver));
	resolver->loop = loop;
	resolver->lookups = lookups_new(loop, on_done);
	map_init(&resolver->names);
	(void)uv_timer_init(&loop->uv, &resolver->timer); /* always 0, as is the start */
	(void)uv_timer_start(&resolver->timer, on_timer, RESOLVER_RETRY_MS, RESOLVER_RETRY_MS);
	resolver->timer.data = resolver;
	uv_unref((uv_handle_t *)&resolver->timer);
	loop->resolver = resolver;
	return resolver;
}

void resolver_free(struct resolver *resolver)
{
	if (!resolver)
		return;
	lookups_free(resolver->lookups);
	map_for_each (&resolver->names, entry)
		free_name(map_item(entry, struct resolver_name, entry));
	map_release(&resolver->names);
	uv_close((uv_handle_t *)&resolver->timer, loop_free_data);
}

/* ---- watches ---- */

static void begin_watch(struct resolver_watch *watch, struct resolver_name *name,
			void (*on_answer)(void *data), void *data)
{
	ASSERT(!watch->name);
	*watch = (struct resolver_watch){.name = name, .on_answer = on_answer, .data = data};
	list_append(&name->watches, &watch->link);
	look_up(name);
}

void resolver_watch(struct loop *loop, struct resolver_watch *watch, const char *name,
		    void (*on_answer)(void *data), void *data)
{
	begin_watch(watch, get_name(resolver_of(loop), name), on_answer, data);
}

void resolver_keep(struct loop *loop, struct resolver_watch *watch, const char *name,
		   void (*on_answer)(void *data), void *data)
{
	struct resolver_name *kept = get_name(resolver_of(loop), name);

	kept->is_kept = true;
	begin_watch(watch, kept, on_answer, data);
}

void resolver_unwatch(struct resolver_watch *watch)
{
	struct resolver_name *name = watch->name;

	if (!name)
		return;
	list_remove(&watch->link);
	watch->name = NULL;
	forget_if_unused(name);
}

void resolver_refresh(struct resolver_watch *watch)
{
	look_up(watch->name);
}

const struct resolution *resolver_result(const struct resolver_watch *watch)
{
	return &watch->name->resolution;
}

/* ---- without a watch ---- */

static const struct address_list *known_addresses(const struct resolver *resolver, const char *text)
{
	struct map_entry *entry = resolver ? map_find(&resolver->names, bytes_of_text(text)) : NULL;
	const struct resolver_name *name;

	if (!entry)
		return NULL;
	name = map_item(entry, struct resolver_name, entry);
	if (list_is_empty(&name->watches) || name->resolution.addresses.count == 0)
		return NULL;
	return &name->resolution.addresses;
}

int resolver_known_address(struct loop *loop, const char *host, union address *ret_address)
{
	struct sockaddr_storage literal;

	if (address_parse(host, 0, &literal) == 0) {
		memcpy(ret_address, &literal, sizeof(*ret_address));
		return 0;
	}
	if (!known_addresses(loop->resolver, host))
		return -EADDRNOTAVAIL;
	return resolver_first_address(loop, host, ret_address);
}

int resolver_first_address(struct loop *loop, const char *host, union address *ret_address)
{
	const struct address_list *known = known_addresses(loop->resolver, host);
	struct address_list found = {0};

	if (!known && lookup_now(host, &found) != NULL)
		return -EADDRNOTAVAIL;
	*ret_address = known ? known->items[0] : found.items[0];
	return 0;
}
