/* Identities of clients by SASL: the server hands their tokens on, and is told what came of them.
 */
#include "replica/driver/driver_sasl.h"

#include <errno.h>
#include <stdlib.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"
#include "src/sasl/exchange.h"
#include "src/sasl/kerberos_files.h"
#include "src/sasl/principal.h"

static int open_login(struct driver *driver, const struct jaas_section *section,
		      const struct login_options *options, struct login **ret_login,
		      struct error *ret_error)
{
	struct error why;
	int error = login_new(section, options, ret_login, &why);

	/* Better now than when the first one comes. */
	if (error == 0 && !exchange_is_possible(*ret_login))
		error = error_set(&why, -EINVAL, "SASL can't do %s: its module is not installed",
				  login_mechanism(*ret_login));
	if (error < 0)
		error_set(ret_error, error, "%s: section %s: %s", driver->config->jaas_file,
			  section->name, why.text);
	return error;
}

static int open_for_clients(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	const struct login_options options = {
		.side = LOGIN_ACCEPTS,
		.service = "zookeeper",
		.host = "zk-sasl-md5",
		.super_password = config->sasl_super_password,
		.lets_act_for_others = true,
	};

	if (config->client_login)
		return open_login(driver, config->client_login, &options,
				  &driver->sasl->client_login, ret_error);
	if (config->jaas_file)
		log_info("client", "%s has no section %s: no client can authenticate by SASL",
			 config->jaas_file, config->jaas_server_section);
	return 0;
}

static int open_for_peers(struct driver *driver, struct error *ret_error)
{
	const struct config_quorum_sasl *sasl = &driver->config->quorum_sasl;
	struct peers_sasl_rules *rules = &driver->sasl->peers;
	struct login_options options = {
		.side = LOGIN_ACCEPTS,
		.service = "zookeeper-quorum",
		.host = "zk-quorum-sasl-md5",
	};
	int error;

	if (!sasl->is_enabled || !config_is_ensemble(driver->config))
		return 0;
	*rules = (struct peers_sasl_rules){
		.is_required = sasl->is_required,
		.principal = sasl->principal,
	};
	error = open_login(driver, sasl->server_login, &options, &rules->accepts, ret_error);
	if (error < 0 || !sasl->authenticates)
		return error;
	options.side = LOGIN_CONNECTS;
	return open_login(driver, sasl->learner_login, &options, &rules->connects, ret_error);
}

int driver_open_sasl(struct driver *driver, struct error *ret_error)
{
	const char *kerberos_file = driver->config->kerberos_file;
	char *paths = kerberos_file ? workdir_path_list(kerberos_file) : NULL;
	int error;

	/* The library takes it from there alone. No other thread has begun yet. */
	if (paths)
		(void)setenv("KRB5_CONFIG", paths, true); /* fails without memory */
	free(paths);
	kerberos_files_resolve_variables();
	error = open_for_clients(driver, ret_error);
	return error < 0 ? error : open_for_peers(driver, ret_error);
}

void driver_close_sasl(struct driver *driver)
{
	login_free(driver->sasl->client_login);
	login_free(driver->sasl->peers.accepts);
	login_free(driver->sasl->peers.connects);
}

const struct peers_sasl_rules *driver_peer_sasl(const struct driver *driver)
{
	return driver->sasl->peers.accepts ? &driver->sasl->peers : NULL;
}

static void log_failed(struct driver *driver, const struct client_socket *client)
{
	uint64_t untold_count;

	if (clients_notice_is_due(&driver->sasl->failed, loop_now_ms(driver->loop), &untold_count))
		log_warn("client", "%s: failed to authenticate by SASL: %s (%llu earlier failures)",
			 conn_peer(client->conn), exchange_error(client->sasl.exchange),
			 (unsigned long long)untold_count);
}

void driver_step_sasl(struct driver *driver, struct client_socket *client, struct bytes token)
{
	struct client_sasl *sasl = &client->sasl;

	if (!sasl->exchange && !sasl->is_over)
		sasl->exchange = exchange_accept(driver->sasl->client_login);
	sasl->outcome = EXCHANGE_FAILED;
	sasl->answer = BYTES_NULL;
	if (sasl->exchange) {
		sasl->outcome = exchange_step(sasl->exchange, token, &sasl->answer);
		if (sasl->outcome == EXCHANGE_FAILED)
			log_failed(driver, client);
	}
	/* Not from here: an action is not the place for an event. */
	list_append(&driver->sasl->stepped, &sasl->stepped);
}

/* What ACLs call the client. */
static char *find_id(const struct driver *driver, const struct exchange *exchange)
{
	const struct principal_rules rules = {
		.default_realm = login_default_realm(driver->sasl->client_login),
		.without_host = driver->config->principals_without_host,
		.without_realm = driver->config->principals_without_realm,
	};

	return principal_id(exchange_peer(exchange), &rules);
}

bool driver_report_sasl(struct driver *driver)
{
	struct list *first = list_first(&driver->sasl->stepped);
	struct server_sasl_step step = {0};
	struct client_socket *client;
	char *id = NULL;

	if (!first)
		return false;
	client = list_item(first, struct client_socket, sasl.stepped);
	list_remove(first);
	if (client->sasl.outcome == EXCHANGE_DONE)
		id = find_id(driver, client->sasl.exchange);
	step.has_failed = client->sasl.outcome == EXCHANGE_FAILED;
	step.token = client->sasl.answer;
	step.id = bytes_of_text(id);
	replica_client_sasl_stepped(driver->replica, client->id, &step);
	free(id);
	if (client->sasl.outcome != EXCHANGE_GOES_ON) {
		exchange_free(client->sasl.exchange);
		client->sasl.exchange = NULL;
		client->sasl.is_over = true;
	}
	return true;
}
