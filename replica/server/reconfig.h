#ifndef SERVER_RECONFIG_H
#define SERVER_RECONFIG_H

#include "replica/zab/zab.h"
#include "src/base/buf.h"
#include "src/zk/code.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"

/* A port in the leader's zoo.cfg. Its number is 0 or less if there is none. */
struct reconfig_port {
	const char *host; /* borrowed; NULL: all addresses */
	int number;
};

struct reconfig_rules {
	bool is_standalone_enabled;      /* standaloneEnabled: two voters at least are left */
	bool may_have_several_addresses; /* multiAddress.enabled: else no server would start */
	bool has_extended_types;
	bool can_serve_tls; /* The leader has the stores that a TLS port needs. */
	int64_t myid;
	struct reconfig_port plain, secure, admin;
};

/*
 * The configuration that a reconfig asks for, as the text of its transaction, whose zxid is its
 * version: all members anew, or the last ones without some and with others (PrepRequestProcessor).
 *
 * Its code tells what forbids it: another reconfig on its way, another version than the client
 * knows, servers that can't be read or share an address, too few voters, or voters that are not
 * there and in sync. Nobody's rights are looked at here. With BADARGUMENTS and MARSHALLINGERROR,
 * the text is the reason, in printable ASCII.
 */
enum zk_code reconfig_make(const struct zab *zab, const struct reconfig_rules *rules,
			   const struct zk_reconfig_request *request, zxid_t zxid,
			   struct buf *ret_text);

#endif
