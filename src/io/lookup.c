#include "src/io/lookup.h"

#include <netdb.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/list.h"
#include "src/base/mem.h"
#include "src/base/thread.h"

struct lookups {
	lookup_on_done *on_done;
	uv_async_t wake;

	pthread_mutex_t mutex; /* guards the fields below */
	struct list done;      /* of struct lookup */
	bool is_closed;        /* wake must not be used any more */
	size_t use_count;      /* one for wake, and one for each thread */
};

struct lookup {
	struct list link;
	struct lookups *lookups;
	char *name;
	void *data;
	struct address_list addresses;
	const char *error;
};

static void lock(struct lookups *lookups)
{
	ASSERT(pthread_mutex_lock(&lookups->mutex) == 0);
}

static void unlock(struct lookups *lookups)
{
	ASSERT(pthread_mutex_unlock(&lookups->mutex) == 0);
}

static void drop_use(struct lookups *lookups)
{
	bool is_last;

	lock(lookups);
	is_last = --lookups->use_count == 0;
	unlock(lookups);
	if (!is_last)
		return;
	ASSERT(pthread_mutex_destroy(&lookups->mutex) == 0);
	free(lookups);
}

static void free_lookup(struct lookup *lookup)
{
	free(lookup->name);
	free(lookup);
}

/* ---- on a thread ---- */

const char *lookup_now(const char *name, struct address_list *addresses)
{
	const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	int error = getaddrinfo(name, NULL, &hints, &found);

	if (error)
		return gai_strerror(error);
	for (const struct addrinfo *at = found; at; at = at->ai_next)
		address_list_add(addresses, at->ai_addr);
	freeaddrinfo(found);
	return addresses->count > 0 ? NULL : "The name has no IP address";
}

static void *run(void *data)
{
	struct lookup *lookup = data;
	struct lookups *lookups = lookup->lookups;

	lookup->error = lookup_now(lookup->name, &lookup->addresses);
	lock(lookups);
	if (lookups->is_closed) {
		free_lookup(lookup);
	} else {
		list_append(&lookups->done, &lookup->link);
		(void)uv_async_send(&lookups->wake); /* always 0 */
	}
	unlock(lookups);
	drop_use(lookups);
	return NULL;
}

/* ---- on the loop ---- */

static void on_wake(uv_async_t *wake)
{
	struct lookups *lookups = wake->data;
	struct list done;

	list_init(&done);
	lock(lookups);
	list_splice(&done, &lookups->done);
	unlock(lookups);
	list_for_each_safe (&done, at) {
		struct lookup *lookup = list_item(at, struct lookup, link);

		lookups->on_done(&lookup->addresses, lookup->error, lookup->data);
		free_lookup(lookup);
	}
}

static int start_thread(struct lookup *lookup)
{
	pthread_t thread;
	int error = thread_start(&thread, run, lookup);

	if (error)
		return error;
	(void)pthread_setname_np(thread, "lookup"); /* only for ps(1); fails without /proc */
	ASSERT(pthread_detach(thread) == 0);
	return 0;
}

int lookups_begin(struct lookups *lookups, const char *name, void *data)
{
	struct lookup *lookup = mem_zalloc(sizeof(*lookup));
	int error;

	lookup->lookups = lookups;
	lookup->name = mem_strdup(name);
	lookup->data = data;
	lock(lookups);
	error = start_thread(lookup);
	if (error == 0)
		lookups->use_count++;
	unlock(lookups);
	if (error < 0)
		free_lookup(lookup);
	return error;
}

struct lookups *lookups_new(struct loop *loop, lookup_on_done *on_done)
{
	struct lookups *lookups = mem_zalloc(sizeof(*lookups));

	lookups->on_done = on_done;
	lookups->use_count = 1;
	list_init(&lookups->done);
	ASSERT(pthread_mutex_init(&lookups->mutex, NULL) == 0);
	/* The loop already has the descriptor that this handle needs. */
	ASSERT(uv_async_init(&loop->uv, &lookups->wake, on_wake) == 0);
	lookups->wake.data = lookups;
	uv_unref((uv_handle_t *)&lookups->wake);
	return lookups;
}

static void on_closed(uv_handle_t *wake)
{
	drop_use(wake->data);
}

void lookups_free(struct lookups *lookups)
{
	lock(lookups);
	lookups->is_closed = true;
	list_for_each_safe (&lookups->done, at)
		free_lookup(list_item(at, struct lookup, link));
	unlock(lookups);
	uv_close((uv_handle_t *)&lookups->wake, on_closed);
}
