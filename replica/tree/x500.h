#ifndef TREE_X500_H
#define TREE_X500_H

#include "src/base/bytes.h"

/*
 * Is it a name as certificates have them, "CN=zk1,O=Example,C=DE", by the rules of Java's
 * X500Principal? An ACL of scheme x509 can only be for such a name; whom it matches is a matter of
 * equal bytes. The empty name is one.
 */
bool x500_is_name(struct bytes text);

#endif
