#ifndef BASE_LIST_H
#define BASE_LIST_H

#include <stddef.h>

/*
 * An intrusive, circular, doubly linked list. The links live in the element,
 * so an element is on a list without an allocation and leaves it in O(1).
 *
 *	struct job { struct list link; ... };
 *
 *	list_init(&queue);
 *	list_append(&queue, &job->link);
 *	list_for_each(&queue, at)
 *		run(list_item(at, struct job, link));
 *
 * A link that is on no list points to itself (list_init, list_remove), so
 * list_remove may be called on it again and list_is_linked tells.
 */
struct list {
	struct list *prev;
	struct list *next;
};

static inline void list_init(struct list *list)
{
	list->prev = list;
	list->next = list;
}

static inline bool list_is_empty(const struct list *list)
{
	return list->next == list;
}

static inline bool list_is_linked(const struct list *link)
{
	return link->next != link;
}

static inline void list_insert_before(struct list *at, struct list *link)
{
	link->prev = at->prev;
	link->next = at;
	at->prev->next = link;
	at->prev = link;
}

static inline void list_append(struct list *list, struct list *link)
{
	list_insert_before(list, link);
}

static inline void list_prepend(struct list *list, struct list *link)
{
	list_insert_before(list->next, link);
}

static inline void list_remove(struct list *link)
{
	link->prev->next = link->next;
	link->next->prev = link->prev;
	list_init(link);
}

/* Move all elements of from behind those of list; from is empty afterwards. */
static inline void list_splice(struct list *list, struct list *from)
{
	if (list_is_empty(from))
		return;
	from->next->prev = list->prev;
	list->prev->next = from->next;
	from->prev->next = list;
	list->prev = from->prev;
	list_init(from);
}

/* The first link, or NULL. */
static inline struct list *list_first(const struct list *list)
{
	return list_is_empty(list) ? NULL : list->next;
}

#define list_item(link, type, member) ((type *)(void *)((char *)(link)-offsetof(type, member)))

#define list_for_each(head, at) for (struct list *at = (head)->next; at != (head); at = at->next)

/* The loop body may remove `at` (and nothing else) from the list. */
#define list_for_each_safe(head, at)                                                               \
	for (struct list *at = (head)->next, *at##_next = at->next; at != (head);                  \
	     at = at##_next, at##_next = at->next)

static inline void *list_item_after(const struct list *head, const struct list *at, size_t offset)
{
	/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it misses that a freed item was unlinked. */
	return at->next == head ? NULL : (char *)at->next - offset;
}

/* list_for_each for the items themselves, which have the member `link`. */
#define list_for_each_item(head, type, item)                                                       \
	for (type *item = list_item_after(head, head, offsetof(type, link)); item;                 \
	     item = list_item_after(head, &item->link, offsetof(type, link)))

/* The loop body may remove the item (and nothing else) from the list. */
#define list_for_each_item_safe(head, type, item)                                                  \
	for (type *item = list_item_after(head, head, offsetof(type, link)), *item##_next;         \
	     item &&                                                                               \
	     (item##_next = list_item_after(head, &item->link, offsetof(type, link)), true);       \
	     item = item##_next)

#endif
