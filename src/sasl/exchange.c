#include "src/sasl/exchange.h"

#include <pthread.h>
#include <sasl/sasl.h>
#include <sasl/saslplug.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/sasl/login_impl.h"

enum { CALLBACKS_MAX = 8, WHY_SIZE = 256, DIGEST_TOKEN_SIZE_MAX = 4096 };

/* Where GSSAPI has credentials of its own, the host is only looked up. */
#define ANY_HOST "localhost"

struct exchange {
	struct login *login;
	sasl_conn_t *conn; /* NULL: Cyrus could not begin */
	sasl_callback_t callbacks[CALLBACKS_MAX];
	bool accepts;
	bool has_begun;
	bool is_over;
	char *peer;
	gss_cred_id_t credentials; /* GSSAPI: of who connects */
	char why[WHY_SIZE];        /* what Cyrus said first, of the last step */
};

/* Cyrus knows by the number what it calls. By way of this type no compiler objects. */
#define CALLBACK(function) ((sasl_callback_ft)(void (*)(void))(function))

/* ---- what Cyrus asks ---- */

/*
 * The library's log would go to syslog. What is of less weight may name passwords. A long message
 * is cut.
 */
static int note_why(void *context, int level, const char *message)
{
	struct exchange *exchange = context;

	if (exchange && level <= SASL_LOG_WARN && !*exchange->why)
		(void)snprintf(exchange->why, sizeof(exchange->why), "%.*s", WHY_SIZE - 1, message);
	return SASL_OK;
}

#define PLUGIN "zkfs"

/* The users are those of the login, and not in a database of Cyrus's. */
static int get_option(void *context, const char *plugin, const char *option, const char **ret_value,
		      unsigned *ret_size)
{
	if (strcmp(option, "auxprop_plugin") != 0)
		return SASL_FAIL;
	*ret_value = PLUGIN;
	if (ret_size)
		*ret_size = (unsigned)strlen(PLUGIN);
	return SASL_OK;
}

/* Cyrus has left out the realm of a principal where it is the default one. */
static bool is_same(const struct login *login, const char *asked, const char *shown)
{
	size_t size = strlen(shown);

	if (strncmp(asked, shown, size) != 0)
		return false;
	return !asked[size] ||
	       (asked[size] == '@' && strcmp(asked + size + 1, login_default_realm(login)) == 0);
}

static int may_act_for(sasl_conn_t *conn, void *context, const char *asked, unsigned asked_size,
		       const char *shown, unsigned shown_size, const char *realm,
		       unsigned realm_size, struct propctx *properties)
{
	const struct exchange *exchange = context;

	if (exchange->login->options.lets_act_for_others || is_same(exchange->login, asked, shown))
		return SASL_OK;
	return SASL_NOAUTHZ;
}

/*
 * Only this callback sees the principal of a ticket unchanged. Cyrus then strips blanks from it,
 * which turns one principal into another, and its GSSAPI module has no SASL_GSS_PEER_NAME.
 */
static int note_principal(sasl_conn_t *conn, void *context, const char *name, unsigned size,
			  unsigned flags, const char *realm, char *ret_name, unsigned size_max,
			  unsigned *ret_size)
{
	struct exchange *exchange = context;

	if (size >= size_max)
		return SASL_BUFOVER;
	if (exchange->accepts && exchange->login->is_kerberos && (flags & SASL_CU_AUTHID)) {
		free(exchange->peer);
		exchange->peer = memchr(name, '@', size)
					 ? mem_dup(name, size)
					 : mem_printf("%.*s@%s", (int)size, name,
						      login_default_realm(exchange->login));
	}
	memmove(ret_name, name, size);
	ret_name[size] = '\0';
	*ret_size = size;
	return SASL_OK;
}

/* The password of a user, for DIGEST-MD5. The exchange is found by its other callback. */
static int look_up(void *context, sasl_server_params_t *params, unsigned flags, const char *user,
		   unsigned user_size)
{
	const sasl_utils_t *utils = params->utils;
	sasl_callback_ft procedure;
	void *found;
	const char *password;

	if (flags & SASL_AUXPROP_AUTHZID)
		return SASL_OK;
	if (utils->getcallback(utils->conn, SASL_CB_PROXY_POLICY, &procedure, &found) != SASL_OK)
		return SASL_FAIL;
	password = login_password(((const struct exchange *)found)->login, user, user_size);
	if (!password)
		return SASL_NOUSER;
	return utils->prop_set(params->propctx, SASL_AUX_PASSWORD, password, -1);
}

static int init_plugin(const sasl_utils_t *utils, int max_version, int *ret_version,
		       sasl_auxprop_plug_t **ret_plugin, const char *name)
{
	static char plugin_name[] = PLUGIN;
	static sasl_auxprop_plug_t plugin = {.auxprop_lookup = look_up, .name = plugin_name};

	if (max_version < SASL_AUXPROP_PLUG_VERSION)
		return SASL_BADVERS;
	*ret_version = SASL_AUXPROP_PLUG_VERSION;
	*ret_plugin = &plugin;
	return SASL_OK;
}

static int get_name(void *context, int id, const char **ret_name, unsigned *ret_size)
{
	const struct exchange *exchange = context;

	/* A principal is who it is; the other side knows it by its ticket. */
	*ret_name = exchange->login->name ? exchange->login->name : "";
	if (ret_size)
		*ret_size = (unsigned)strlen(*ret_name);
	return SASL_OK;
}

static int get_secret(sasl_conn_t *conn, void *context, int id, sasl_secret_t **ret_secret)
{
	const struct exchange *exchange = context;

	*ret_secret = exchange->login->secret;
	return exchange->login->secret ? SASL_OK : SASL_FAIL;
}

/*
 * Exchanges that connect are made on several threads. Debian's GSSAPI module takes none of these
 * locks, so that nobody waits here for a KDC.
 */
static void *new_mutex(void)
{
	pthread_mutex_t *mutex = mem_alloc(sizeof(*mutex));

	(void)pthread_mutex_init(mutex, NULL); /* always 0 */
	return mutex;
}

static int lock(void *mutex)
{
	return pthread_mutex_lock(mutex);
}

static int unlock(void *mutex)
{
	return pthread_mutex_unlock(mutex);
}

static void free_mutex(void *mutex)
{
	(void)pthread_mutex_destroy(mutex); /* nobody has it */
	free(mutex);
}

static int init_error;

static void init_library(void)
{
	static const sasl_callback_t callbacks[] = {
		{SASL_CB_LOG, CALLBACK(note_why), NULL},
		{SASL_CB_GETOPT, CALLBACK(get_option), NULL},
		{SASL_CB_LIST_END, NULL, NULL},
	};

	sasl_set_mutex(new_mutex, lock, unlock, free_mutex);
	init_error = sasl_server_init(callbacks, "zkfsd");
	if (init_error == SASL_OK)
		init_error = sasl_client_init(callbacks);
	if (init_error == SASL_OK)
		init_error = sasl_auxprop_add_plugin(PLUGIN, init_plugin);
}

/* ---- life ---- */

static struct exchange *new_exchange(struct login *login, bool accepts)
{
	struct exchange *exchange = mem_zalloc(sizeof(*exchange));
	const sasl_callback_t callbacks[] = {
		{SASL_CB_LOG, CALLBACK(note_why), exchange},
		{SASL_CB_PROXY_POLICY, CALLBACK(may_act_for), exchange},
		{SASL_CB_CANON_USER, CALLBACK(note_principal), exchange},
		{SASL_CB_USER, CALLBACK(get_name), exchange},
		{SASL_CB_AUTHNAME, CALLBACK(get_name), exchange},
		{SASL_CB_PASS, CALLBACK(get_secret), exchange},
		{SASL_CB_LIST_END, NULL, NULL},
	};

	exchange->login = login;
	login->reference_count++;
	exchange->accepts = accepts;
	memcpy(exchange->callbacks, callbacks, sizeof(callbacks));
	return exchange;
}

static void init_once(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int error = pthread_once(&once, init_library);

	ASSERT(!error);
}

/* Authentication is all that is wanted: no protection of what follows. */
static struct exchange *finish(struct exchange *exchange, int result)
{
	const sasl_security_properties_t plain = {0};

	if (result == SASL_OK)
		result = sasl_setprop(exchange->conn, SASL_SEC_PROPS, &plain);
	if (result == SASL_OK && exchange->accepts && exchange->login->is_kerberos)
		result = sasl_setprop(exchange->conn, SASL_GSS_CREDS, exchange->login->credentials);
	if (result != SASL_OK) {
		exchange->is_over = true;
		(void)snprintf(exchange->why, sizeof(exchange->why), "%s",
			       sasl_errstring(result, NULL, NULL));
	}
	return exchange;
}

struct exchange *exchange_accept(struct login *login)
{
	struct exchange *exchange = new_exchange(login, true);
	const char *service = login->is_kerberos ? login->service : login->options.service;
	const char *host = login->is_kerberos ? ANY_HOST : login->options.host;
	int result;

	init_once();
	result = init_error;
	if (result == SASL_OK)
		result = sasl_server_new(service, host, NULL, NULL, NULL, exchange->callbacks,
					 SASL_SUCCESS_DATA, &exchange->conn);
	return finish(exchange, result);
}

struct exchange *exchange_connect(struct login *login, const char *service, const char *host)
{
	struct exchange *exchange = new_exchange(login, false);
	int result;

	init_once();
	if (!login->is_kerberos) {
		service = login->options.service;
		host = login->options.host;
	}
	result = init_error;
	if (result == SASL_OK)
		result = sasl_client_new(service, host, NULL, NULL, exchange->callbacks,
					 SASL_SUCCESS_DATA, &exchange->conn);
	return finish(exchange, result);
}

bool exchange_is_possible(struct login *login)
{
	struct exchange *exchange = login->options.side == LOGIN_ACCEPTS
					    ? exchange_accept(login)
					    : exchange_connect(login, "any", ANY_HOST);
	const char *list;
	bool is_possible = exchange->conn && sasl_listmech(exchange->conn, NULL, " ", " ", " ",
							   &list, NULL, NULL) == SASL_OK;

	if (is_possible) {
		char *name = mem_printf(" %s ", login_mechanism(login));

		is_possible = strstr(list, name);
		free(name);
	}
	exchange_free(exchange);
	return is_possible;
}

void exchange_free(struct exchange *exchange)
{
	OM_uint32 minor;

	if (!exchange)
		return;
	sasl_dispose(&exchange->conn);
	(void)gss_release_cred(&minor, &exchange->credentials); /* takes none, too */
	login_free(exchange->login);
	free(exchange->peer);
	free(exchange);
}

/* ---- steps ---- */

/* As Java's server has it: tokens are short, and what is in the first one does not matter. */
static int accept_digest(struct exchange *exchange, struct bytes token, const char **ret_answer,
			 unsigned *ret_size)
{
	unsigned size = (unsigned)bytes_size(token);

	if (size > DIGEST_TOKEN_SIZE_MAX) {
		sasl_seterror(exchange->conn, 0, "a token is too long");
		return SASL_BADPROT;
	}
	if (exchange->has_begun)
		return sasl_server_step(exchange->conn, size ? token.data : "", size, ret_answer,
					ret_size);
	exchange->has_begun = true;
	return sasl_server_start(exchange->conn, "DIGEST-MD5", NULL, 0, ret_answer, ret_size);
}

static int accept_ticket(struct exchange *exchange, struct bytes token, const char **ret_answer,
			 unsigned *ret_size)
{
	unsigned size = (unsigned)bytes_size(token);
	const char *data = size ? token.data : "";

	if (exchange->has_begun)
		return sasl_server_step(exchange->conn, data, size, ret_answer, ret_size);
	exchange->has_begun = true;
	return sasl_server_start(exchange->conn, "GSSAPI", data, size, ret_answer, ret_size);
}

static int accept_step(struct exchange *exchange, struct bytes token, const char **ret_answer,
		       unsigned *ret_size)
{
	return exchange->login->is_kerberos ? accept_ticket(exchange, token, ret_answer, ret_size)
					    : accept_digest(exchange, token, ret_answer, ret_size);
}

static int take_credentials(struct exchange *exchange)
{
	struct error why;

	if (login_acquire(exchange->login, &exchange->credentials, &why) == 0)
		return sasl_setprop(exchange->conn, SASL_GSS_CREDS, exchange->credentials);
	(void)note_why(exchange, SASL_LOG_FAIL, why.text);
	return SASL_FAIL;
}

static int connect_step(struct exchange *exchange, struct bytes token, const char **ret_answer,
			unsigned *ret_size)
{
	unsigned size = (unsigned)bytes_size(token);
	const char *mechanism;
	int result;

	if (exchange->has_begun)
		return sasl_client_step(exchange->conn, size ? token.data : "", size, NULL,
					ret_answer, ret_size);
	exchange->has_begun = true;
	result = exchange->login->is_kerberos ? take_credentials(exchange) : SASL_OK;
	if (result != SASL_OK)
		return result;
	result = sasl_client_start(exchange->conn, login_mechanism(exchange->login), NULL,
				   ret_answer, ret_size, &mechanism);
	/* Behind a first success Cyrus wants to begin, which Java's servers refuse. */
	if (!exchange->login->is_kerberos)
		*ret_answer = NULL;
	return result;
}

static void note_peer(struct exchange *exchange)
{
	const void *name = NULL;

	if (exchange->login->is_kerberos)
		return; /* see note_principal */
	ASSERT(sasl_getprop(exchange->conn, SASL_AUTHUSER, &name) == SASL_OK && name);
	exchange->peer = mem_strdup(name);
}

enum exchange_outcome exchange_step(struct exchange *exchange, struct bytes token,
				    struct bytes *ret_answer)
{
	const char *answer = NULL;
	unsigned size = 0;
	int result;

	*ret_answer = BYTES_NULL;
	if (exchange->is_over)
		return EXCHANGE_FAILED;
	*exchange->why = '\0';
	result = exchange->accepts ? accept_step(exchange, token, &answer, &size)
				   : connect_step(exchange, token, &answer, &size);
	exchange->is_over = result != SASL_CONTINUE;
	if (result != SASL_CONTINUE && result != SASL_OK)
		return EXCHANGE_FAILED;
	if (answer)
		*ret_answer = bytes_of(answer, size);
	if (result == SASL_CONTINUE)
		return EXCHANGE_GOES_ON;
	if (exchange->accepts)
		note_peer(exchange);
	return EXCHANGE_DONE;
}

const char *exchange_peer(const struct exchange *exchange)
{
	ASSERT(exchange->peer);
	return exchange->peer;
}

const char *exchange_error(const struct exchange *exchange)
{
	if (*exchange->why || !exchange->conn)
		return exchange->why;
	return sasl_errdetail(exchange->conn);
}
