#ifndef FS_EACH_H
#define FS_EACH_H

#include "src/base/list.h"

static inline void *list_item_after(const struct list *head, const struct list *at, size_t offset)
{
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
