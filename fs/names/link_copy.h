#ifndef FS_LINK_COPY_H
#define FS_LINK_COPY_H

#include "fs/request/request.h"

/*
 * link(2) with the option link=copy, or by dpkg. A znode has one name, so the new name gets a copy:
 *
 *	find the place -> settle the source -> read it with its ACL -> multi(check, create)
 *
 *  1. The create is exclusive, and the check proves that the source still has the value. If it
 *     has another one by then, the source is read again.
 *  2. The copy has the ACL and the attributes of the source. Where a directory above the source
 *     keeps users out, and none above the copy does, the copy does so.
 *  3. The copy is an inode of its own, and both have one link. The kernel accepts that answer.
 *
 * The function takes over a request whose caller holds the locks of source and to_dir.
 */
void link_copy(struct request *request, struct node *source, struct node *to_dir,
	       const char *to_shown);

#endif
