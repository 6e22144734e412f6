#ifndef ADMIN_ACCESS_H
#define ADMIN_ACCESS_H

#include "replica/admin/view.h"

/*
 * What a visitor may see over HTTP: never more than the client port would show.
 *
 *	health			everybody
 *	names and sessions	super; and a visitor from this machine, unless the client port
 *				demands credentials that it has not shown, or grants (sees_names)
 *	one znode's Stat	the same, if the znode's ACL lets the visitor read it
 *	one znode's value	the same, and only after a verified login or with admin.showValues
 *
 * Coming from this machine is a condition and no proof, because a proxy comes from there, too. A
 * digest login is no proof by itself either: any name and password make an id. A login is verified
 * if it is super's, or if the znode's ACL names that id.
 */

/* Whether the ACL lets the visitor read the znode's Stat and list its children. */
bool admin_may_read(const struct admin_view *view, const struct admin_visitor *visitor,
		    const struct znode *znode);

/* For a visitor who may see names. */
bool admin_may_see_value(const struct admin_view *view, const struct admin_visitor *visitor,
			 const struct znode *znode);

/*
 * Whether the visitor could find the path by listing the znodes above it. The path need not exist.
 * The cost is nearly linear in its size.
 */
bool admin_may_name(const struct admin_view *view, const struct admin_visitor *visitor,
		    struct bytes path);

#endif
