#ifndef CLI_PROFILE_H
#define CLI_PROFILE_H

#include "src/cli/settings.h"
#include "src/client/auth_file.h"
#include "src/client/config_values.h"
#include "src/sasl/login.h"
#include "src/tls/context.h"

/*
 * The TLS context, the logins and the limits with which zkcli connects. They come from the command
 * line, from Java's -D options, and from a configuration file; see PROPERTIES in zkcli(1).
 */
struct profile {
	size_t frame_size_max;   /* 0: the default */
	struct tls_context *tls; /* or NULL */
	struct login *sasl;      /* or NULL */
	const char *server_principal;
	struct auth_file auth;

	/* for profile.c */
	struct properties flags;
	struct config_values values;
};

/* The optional configuration file must outlive the profile. The result is NULL on failure. */
struct profile *profile_new(const struct settings *settings, struct config_file *file,
			    struct error *ret_error);
void profile_free(struct profile *profile);

#endif
