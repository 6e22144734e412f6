#ifndef SERVER_RECONFIG_H
#define SERVER_RECONFIG_H

#include "replica/zab/zab.h"
#include "src/base/buf.h"
#include "src/zk/code.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

struct reconfig_rules {
	bool is_standalone_enabled;      /* standaloneEnabled: two voters at least are left */
	bool may_have_several_addresses; /* multiAddress.enabled: else no server would start */
};

/*
 * The configuration that a reconfig asks for, as the text of its transaction, whose zxid is its
 * version: all members anew, or the last ones without some and with others (PrepRequestProcessor).
 *
 * Its code tells what forbids it: another reconfig on its way, another version than the client
 * knows, servers that can't be read or share an address, too few voters, or voters that are not
 * there and in sync. Nobody's rights are looked at here.
 */
enum zk_code reconfig_make(const struct zab *zab, const struct reconfig_rules *rules,
			   const struct zk_reconfig_request *request, zxid_t zxid,
			   struct buf *ret_text);

#endif
