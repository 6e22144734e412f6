#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/sasl/exchange.h"

#define BY_TICKET "Client{com.sun.security.auth.module.Krb5LoginModule required;};"

static int parse_file(struct jaas *jaas, const char *file, struct error *ret_error)
{
	char *text;
	size_t size;
	int error = disk_read_file(file, JAAS_SIZE_MAX, &text, &size);

	if (error)
		return error_set(ret_error, -EIO, "%s can't be read: %s", file, strerror(-error));
	if (jaas_parse(jaas, text, size) < 0)
		error = error_set(ret_error, -EINVAL, "%s:%d: %s", file, jaas->error_line,
				  jaas->error);
	free(text);
	return error;
}

static int log_in(const struct jaas_section *section, struct login **ret_login,
		  struct error *ret_error)
{
	const struct login_options options = {
		.side = LOGIN_CONNECTS,
		.service = "zookeeper",
		.host = "zk-sasl-md5",
	};
	struct login *login;
	int error = login_new(section, &options, &login, ret_error);

	if (error < 0)
		return error;
	if (!exchange_is_possible(login)) {
		error_set(ret_error, -EINVAL, "SASL can't do %s: its module is not installed",
			  login_mechanism(login));
		login_free(login);
		return -EINVAL;
	}
	*ret_login = login;
	return 0;
}

static int log_in_by_file(const char *file, const char *name, const char *jvm_flags,
			  struct jaas *jaas, struct login **ret_login, struct error *ret_error)
{
	const struct jaas_section *section = jaas_find(jaas, name);
	struct error why;
	int error;

	if (!section)
		return error_set(ret_error, -EINVAL, "%s has no section %s", file, name);
	error = jaas_expand(jaas, name, jvm_flags, &why);
	if (error == 0)
		error = log_in(section, ret_login, &why);
	if (error < 0)
		error_set(ret_error, error, "%s: section %s: %s", file, name, why.text);
	return error;
}

int login_of_client(const char *file, const char *section, const char *jvm_flags,
		    struct login **ret_login, struct error *ret_error)
{
	struct jaas jaas = {0};
	int error = file ? parse_file(&jaas, file, ret_error)
			 : jaas_parse(&jaas, BY_TICKET, strlen(BY_TICKET));

	if (error == 0)
		error = file ? log_in_by_file(file, section, jvm_flags, &jaas, ret_login, ret_error)
			     : log_in(&jaas.sections[0], ret_login, ret_error);
	jaas_release(&jaas);
	return error;
}
