#ifndef CLI_SETTINGS_H
#define CLI_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "src/base/error.h"
#include "src/base/msec.h"
#include "src/base/properties.h"
#include "src/cli/words.h"
#include "src/sasl/login.h"
#include "src/tls/context.h"

/*
 * What zkcli was started with: Apache's options, and the properties of a client that are in
 * -client-configuration FILE and, as -D options, in $CLIENT_JVMFLAGS, where scripts set them for
 * zkCli.sh:
 *
 *	zookeeper.client.secure=true			by TLS
 *	zookeeper.ssl.keyStore.location=FILE		and what else zoo.cfg(5) has of ssl.*
 *	java.security.auth.login.config=FILE		by SASL, where it has a section Client
 *	zookeeper.sasl.client=false			not by SASL
 *	zookeeper.sasl.clientconfig=SECTION
 *	zookeeper.server.principal=SERVICE/HOST		whom a Kerberos ticket is for
 *	zookeeper.sasl.client.username=SERVICE		the same, of each server's own host
 *	java.security.krb5.conf=FILE
 *	jute.maxbuffer=BYTES
 */
enum { SETTINGS_INVALID = 2 }; /* ServiceUtils: ExitCode.INVALID_INVOCATION */

struct settings {
	const char *server;
	msec_t timeout_ms;
	bool takes_read_only;
	bool waits_for_connection;
	bool is_quiet; /* nothing but what the commands say */
	bool stops_at_failure;
	bool is_help;
	bool is_version;
	size_t frame_size_max;   /* 0: the default */
	struct tls_context *tls; /* NULL: without */
	struct login *sasl;      /* NULL: without */
	const char *server_principal;
	const char *auth_file; /* or NULL */
	struct words logins; /* for each session, as by addauth: scheme, credentials, scheme, ... */
	/* A client's properties: those of the file count before those of the flags. */
	struct properties file;
	struct properties flags;
	char **command; /* what it is to run; NULL: what it reads */
	int command_count;
};

/* flags: $CLIENT_JVMFLAGS, or NULL. 0, or an exit status with a sentence. */
int settings_read(struct settings *settings, int argc, char **argv, const char *flags,
		  struct error *ret_error);
void settings_release(struct settings *settings);

#endif
