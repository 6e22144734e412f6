#include <errno.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/sasl/kerberos_files.h"
#include "src/sasl/login_impl.h"
#include "src/sasl/principal.h"

#define USER_PREFIX "user_"

/* ---- DIGEST-MD5 ---- */

static void set_user(struct login *login, const char *name, const char *password)
{
	struct user *user;
	size_t at = 0;

	while (at < login->user_count && strcmp(login->users[at].name, name) != 0)
		at++;
	if (at == login->user_count) {
		login->users = mem_grow(login->users, login->user_count, &login->user_capacity,
					sizeof(*user));
		login->users[login->user_count++] = (struct user){.name = mem_strdup(name)};
	}
	user = &login->users[at];
	free(user->password);
	user->password = mem_strdup(password);
}

const char *login_password(const struct login *login, const char *name, size_t name_size)
{
	for (size_t i = 0; i < login->user_count; i++) {
		const struct user *user = &login->users[i];

		if (strlen(user->name) == name_size && memcmp(user->name, name, name_size) == 0)
			return user->password;
	}
	return NULL;
}

static void take_users(struct login *login, const struct jaas_module *module)
{
	for (size_t i = 0; i < module->option_count; i++) {
		const struct jaas_option *option = &module->options[i];

		if (strncmp(option->key, USER_PREFIX, strlen(USER_PREFIX)) == 0)
			set_user(login, option->key + strlen(USER_PREFIX), option->value);
	}
}

static int take_digest(struct login *login, const struct jaas_module *module,
		       struct error *ret_error)
{
	const char *name = jaas_option(module, "username");
	const char *password = jaas_option(module, "password");
	size_t size;

	take_users(login, module);
	if (login->options.side == LOGIN_ACCEPTS)
		return 0;
	if (!name || !password)
		return error_set(ret_error, -EINVAL, "username and password are missing");
	size = strlen(password);
	free(login->name);
	free(login->secret);
	login->name = mem_strdup(name);
	login->secret = mem_zalloc(sizeof(*login->secret) + size);
	login->secret->len = size;
	memcpy(login->secret->data, password, size);
	return 0;
}

/* ---- GSSAPI ---- */

static int gss_error(OM_uint32 major, OM_uint32 minor, struct error *ret_error)
{
	/* The mechanism's own says what is wrong, where there is one. */
	OM_uint32 status = minor ? minor : major, context = 0;
	int type = minor ? GSS_C_MECH_CODE : GSS_C_GSS_CODE;
	gss_buffer_desc message = GSS_C_EMPTY_BUFFER;

	if (GSS_ERROR(gss_display_status(&minor, status, type, GSS_C_NO_OID, &context, &message)))
		return error_set(ret_error, -EINVAL, "%u", status);
	error_set(ret_error, -EINVAL, "%.*s", (int)message.length, (const char *)message.value);
	(void)gss_release_buffer(&minor, &message); /* fails for no buffer that it made */
	return -EINVAL;
}

static int import_name(const char *text, gss_OID type, gss_name_t *ret_name,
		       struct error *ret_error)
{
	gss_buffer_desc buffer = {.length = strlen(text), .value = (void *)text};
	OM_uint32 minor, major = gss_import_name(&minor, &buffer, type, ret_name);

	return GSS_ERROR(major) ? gss_error(major, minor, ret_error) : 0;
}

/* Of a name without a realm: it gets the one of Kerberos' configuration. */
static int find_default_realm(struct login *login, struct error *ret_error)
{
	gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
	gss_name_t name, whole = GSS_C_NO_NAME;
	OM_uint32 minor, major;
	const char *at;
	int error = import_name("x", GSS_C_NT_USER_NAME, &name, ret_error);

	if (error < 0)
		return error;
	major = gss_canonicalize_name(&minor, name, (gss_OID)gss_mech_krb5, &whole);
	if (!GSS_ERROR(major))
		major = gss_display_name(&minor, whole, &text, NULL);
	if (GSS_ERROR(major)) {
		error = gss_error(major, minor, ret_error);
	} else {
		char *copy = mem_dup(text.value, text.length);

		at = strchr(copy, '@');
		login->default_realm = mem_strdup(at ? at + 1 : "");
		free(copy);
	}
	(void)gss_release_buffer(&minor, &text); /* as above, and so are the next */
	(void)gss_release_name(&minor, &whole);
	(void)gss_release_name(&minor, &name);
	return error;
}

int login_acquire(const struct login *login, gss_cred_id_t *ret_credentials,
		  struct error *ret_error)
{
	bool connects = login->options.side == LOGIN_CONNECTS;
	gss_key_value_element_desc elements[2];
	gss_key_value_set_desc store = {.elements = elements};
	gss_OID_set_desc mechanisms = {.count = 1, .elements = (gss_OID)gss_mech_krb5};
	OM_uint32 minor, major;

	if (login->keytab)
		elements[store.count++] = (gss_key_value_element_desc){
			connects ? "client_keytab" : "keytab", login->keytab};
	if (connects && (login->keytab || login->ticket_cache))
		elements[store.count++] = (gss_key_value_element_desc){
			"ccache", login->keytab ? "MEMORY:zkfs" : login->ticket_cache};
	major = gss_acquire_cred_from(&minor, login->principal, GSS_C_INDEFINITE, &mechanisms,
				      connects ? GSS_C_INITIATE : GSS_C_ACCEPT,
				      store.count > 0 ? &store : GSS_C_NO_CRED_STORE,
				      ret_credentials, NULL, NULL);
	return GSS_ERROR(major) ? gss_error(major, minor, ret_error) : 0;
}

static int take_principal(struct login *login, const char *text, struct error *ret_error)
{
	struct principal principal;
	int error;

	if (principal_parse(text, &principal) < 0)
		return error_set(ret_error, -EINVAL,
				 "principal must have the form service/host@REALM");
	login->service = principal.service;
	principal.service = NULL;
	principal_release(&principal);
	error = find_default_realm(login, ret_error);
	if (error < 0)
		return error;
	return import_name(text, (gss_OID)GSS_KRB5_NT_PRINCIPAL_NAME, &login->principal, ret_error);
}

static int take_kerberos(struct login *login, const struct jaas_module *module,
			 struct error *ret_error)
{
	const char *principal = jaas_option(module, "principal");
	bool connects = login->options.side == LOGIN_CONNECTS;
	int error;

	if (login->is_kerberos)
		return error_set(ret_error, -EINVAL, "it has two principals");
	login->is_kerberos = true;
	login->keytab = kerberos_files_option(module, "keyTab");
	login->ticket_cache = kerberos_files_option(module, "ticketCache");
	/* Whoever has a ticket is who that says. */
	if (!principal && connects && !login->keytab)
		return 0;
	if (!principal)
		return error_set(ret_error, -EINVAL, "principal is missing");
	error = take_principal(login, principal, ret_error);
	/* A client asks a KDC for the rest, when it has to. */
	if (error < 0 || connects)
		return error;
	return login_acquire(login, &login->credentials, ret_error);
}

/* ---- life ---- */

static int take_module(struct login *login, const struct jaas_module *module,
		       struct error *ret_error)
{
	/* ZooKeeper reads only the options, and Kafka's module has the same. */
	if (strcmp(module->name, "org.apache.zookeeper.server.auth.DigestLoginModule") == 0 ||
	    strcmp(module->name, "org.apache.kafka.common.security.plain.PlainLoginModule") == 0)
		return take_digest(login, module, ret_error);
	if (text_ends_with(module->name, ".Krb5LoginModule"))
		return take_kerberos(login, module, ret_error);
	return error_set(ret_error, -EINVAL,
			 "the module %.256s is neither DigestLoginModule of "
			 "org.apache.zookeeper.server.auth nor a Krb5LoginModule",
			 module->name);
}

int login_new(const struct jaas_section *section, const struct login_options *options,
	      struct login **ret_login, struct error *ret_error)
{
	struct login *login = mem_zalloc(sizeof(*login));
	int error = 0;

	login->options = *options;
	login->reference_count = 1;
	for (size_t i = 0; error == 0 && i < section->module_count; i++)
		error = take_module(login, &section->modules[i], ret_error);
	if (error == 0 && section->module_count == 0)
		error = error_set(ret_error, -EINVAL, "it has no module");
	if (error < 0) {
		login_free(login);
		return error;
	}
	if (options->super_password && login_password(login, "super", strlen("super")))
		set_user(login, "super", options->super_password);
	*ret_login = login;
	return 0;
}

void login_free(struct login *login)
{
	OM_uint32 minor;

	if (!login || --login->reference_count > 0)
		return;
	for (size_t i = 0; i < login->user_count; i++) {
		free(login->users[i].name);
		free(login->users[i].password);
	}
	free(login->users);
	free(login->name);
	free(login->secret);
	(void)gss_release_cred(&minor, &login->credentials); /* takes none, too, as does the next */
	(void)gss_release_name(&minor, &login->principal);
	free(login->keytab);
	free(login->ticket_cache);
	free(login->service);
	free(login->default_realm);
	free(login);
}

void login_declare_needs(const struct login *login, struct needs *needs)
{
	if (login->is_kerberos)
		kerberos_files_declare(needs, login->keytab, login->ticket_cache);
}

const char *login_mechanism(const struct login *login)
{
	return login->is_kerberos ? "GSSAPI" : "DIGEST-MD5";
}

const char *login_default_realm(const struct login *login)
{
	return login->default_realm ? login->default_realm : "";
}
