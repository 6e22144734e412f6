#include "replica/config/config_needs.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/config/configuration_impl.h"
#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"
#include "src/sasl/kerberos_files.h"

/* The mount point may be in a data directory, but not in place of what the server uses there. */
static void declare_data(struct needs *needs, const char *key, const char *directory)
{
	char *databases;

	if (!directory || !*directory)
		return;
	databases = data_dir_databases(directory);
	needs_add(needs, key, directory);
	needs_add(needs, "the server's data", databases);
	needs_add_in(needs, "the server's data", directory, "version-2");
	needs_add_in(needs, "the server's data", directory, "myid");
	free(databases);
}

static void declare_store(struct needs *needs, const char *what, const struct config_store *store)
{
	needs_add(needs, what, store->file);
	needs_add(needs, "the password file", store->password_file);
}

int config_check_visible(const struct config_store *store, struct error *ret_error)
{
	struct needs needs = {.mount_point = getenv(NEEDS_MOUNT_VARIABLE)};

	declare_store(&needs, "the store", store);
	return needs.is_hidden ? error_set(ret_error, -EDEADLK, "%s", needs.why.text) : 0;
}

static void declare_optional_store(struct needs *needs, const struct config_store *store)
{
	struct error why;

	if (config_check_visible(store, &why) == 0)
		declare_store(needs, "the store", store);
}

static void declare_tls(struct needs *needs, const struct config_tls *tls)
{
	declare_store(needs, "the key store", &tls->key_store);
	declare_store(needs, "the trust store", &tls->trust_store);
	declare_optional_store(needs, &tls->client_key_store);
	declare_optional_store(needs, &tls->server_trust_store);
}

void config_declare_needs(const struct config *config, struct needs *needs)
{
	char *members = config->path ? mem_printf("%s.members", config->path) : NULL;

	declare_data(needs, "dataDir", config->data_dir);
	declare_data(needs, "dataLogDir", config->data_log_dir);
	needs_add(needs, "the configuration", config->dynamic_config_file);
	needs_add(needs, "the configuration", members);
	declare_tls(needs, &config->client_tls);
	declare_tls(needs, &config->quorum_tls);
	declare_optional_store(needs, &config->http.metrics_tls.key_store);
	declare_optional_store(needs, &config->http.metrics_tls.trust_store);
	needs_add(needs, "the JAAS file", config_jaas_path(config));
	needs_add_list(needs, "the Kerberos configuration", config->kerberos_file);
	kerberos_files_declare_section(needs, config->client_login);
	kerberos_files_declare_section(needs, config->quorum_sasl.server_login);
	kerberos_files_declare_section(needs, config->quorum_sasl.learner_login);
	free(members);
}

static bool stays_relative(const char *path)
{
	return path && *path && *path != '/' && !workdir_name();
}

/* A member without data gets it from the others, and does not start without its myid. */
static bool would_start_empty(const struct config *config)
{
	char *databases = data_dir_databases(config->data_dir);
	bool has_data = disk_exists(databases) || disk_exists_in(config->data_dir, "version-2");
	bool is_member = (config->server_count > 1 || config->dynamic_config_file) &&
			 disk_exists_in(config->data_dir, "myid");

	free(databases);
	return !has_data && !is_member && !data_dir_may_bootstrap(config->data_dir);
}

int config_check_workdir(const struct config *config, struct error *ret_error)
{
	if (stays_relative(config->data_dir) || stays_relative(config->data_log_dir))
		return error_set(ret_error, -EINVAL,
				 "a data directory is relative, but the working directory was "
				 "removed or is not accessible; use an absolute path");
	if (getenv(WORKDIR_RESTART_VARIABLE) && config->was_data_dir_relative &&
	    would_start_empty(config))
		return error_set(ret_error, -ENOENT,
				 "dataDir is relative, and %s has no data; if the working "
				 "directory of zkfs was moved, set an absolute dataDir",
				 config->data_dir);
	return 0;
}
