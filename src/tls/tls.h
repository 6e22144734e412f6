#ifndef TLS_TLS_H
#define TLS_TLS_H

#include <stddef.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/tls/context.h"
#include "src/tls/name.h"

/*
 * One side of a TLS session, as a step: bytes that came go in, plain ones come out, and what is to
 * be sent gathers in a buffer. It does no I/O, and knows no time.
 *
 *	tls_receive(tls, bytes);
 *	if (!is_open)
 *		is_open = tls_handshake(tls) > 0
 *	while ((size = tls_read(tls, buffer, sizeof(buffer))) > 0)
 *		...
 *	send what is in tls_output(tls), and empty it
 *
 * Memory: what OpenSSL holds of one record, 17 KiB each way while there is anything, and the
 * output.
 */
struct tls;

enum tls_side { TLS_CLIENT, TLS_SERVER };

/* The first byte of every TLS connection, with which nothing begins that ZooKeeper's peers say. */
enum { TLS_FIRST_BYTE = 0x16, TLS_RECORD_SIZE_MAX = 16 << 10 };

struct tls_peer {
	const char *host;    /* what was dialed; NULL: the peer has connected */
	const char *address; /* where it is */
};

/*
 * The names are copied. Output beyond output_size_max ends it. Files of the context that have
 * changed are read here.
 */
struct tls *tls_new(struct tls_context *context, enum tls_side side, const struct tls_peer *peer,
		    size_t output_size_max);
void tls_free(struct tls *tls); /* takes NULL */

/* Bytes from the peer. They must be there until the functions below say that more have to come. */
void tls_receive(struct tls *tls, struct bytes bytes);

/*
 * The errors of all of them: -EPROTO: it can't go on, and tls_error says why; -ECONNRESET: the peer
 * has ended it in order; -ENOBUFS: the output is full. After an error there may be output, which
 * tells the peer.
 */

/* 1: it is open, and the certificates are right; 0: more has to come. A client begins by it. */
int tls_handshake(struct tls *tls);
/* How many plain bytes are in data now; 0: more has to come. size is not 0. */
int tls_read(struct tls *tls, void *data, size_t size);
/* 0 or an error. Only when it is open. */
int tls_write(struct tls *tls, struct bytes bytes);
/* The last that is said: nothing follows. Only when it is open; idempotent. */
void tls_end(struct tls *tls);

/*
 * A context with `hosts` also takes a client whose certificate has a name that resolves to the
 * client's address. This module looks nothing up, so tls_handshake refuses such a client, and these
 * are then the names; in all other cases there are none. The caller may look them up, and may call
 * tls_read meanwhile, but must not act on the bytes. tls_accept_host withdraws the refusal, and
 * tls_note_unresolved adds to its reason.
 */
const struct name_list *tls_unproven_names(const struct tls *tls);
void tls_accept_host(struct tls *tls);
void tls_note_unresolved(struct tls *tls, const char *name, const char *why);

/* The peer has said so: nothing more comes. */
bool tls_has_ended(const struct tls *tls);

struct buf *tls_output(struct tls *tls);

/* Why it can't go on, as a phrase; "" if it can. */
const char *tls_error(const struct tls *tls);
/* The subject of the peer's certificate (name.h); NULL: it has shown none. */
const char *tls_subject(const struct tls *tls);
/* Return whether the peer has shown a certificate that is valid for the host. */
bool tls_is_for_host(const struct tls *tls, const char *host);

#endif
