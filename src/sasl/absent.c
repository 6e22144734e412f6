/* login.h and exchange.h without Cyrus SASL. No login can be made, so no exchange ever begins. */
#include <errno.h>

#include "src/sasl/exchange.h"
#include "src/sasl/login.h"

#define ABSENT "this program was built without SASL"

int login_new(const struct jaas_section *section, const struct login_options *options,
	      struct login **ret_login, struct error *ret_error)
{
	return error_set(ret_error, -EINVAL, ABSENT);
}

void login_free(struct login *login)
{
}

void login_declare_needs(const struct login *login, struct needs *needs)
{
}

const char *login_mechanism(const struct login *login)
{
	return "";
}

const char *login_default_realm(const struct login *login)
{
	return "";
}

bool exchange_is_possible(struct login *login)
{
	return false;
}

struct exchange *exchange_accept(struct login *login)
{
	return NULL;
}

struct exchange *exchange_connect(struct login *login, const char *service, const char *host)
{
	return NULL;
}

void exchange_free(struct exchange *exchange)
{
}

enum exchange_outcome exchange_step(struct exchange *exchange, struct bytes token,
				    struct bytes *ret_answer)
{
	return EXCHANGE_FAILED;
}

const char *exchange_peer(const struct exchange *exchange)
{
	return "";
}

const char *exchange_error(const struct exchange *exchange)
{
	return ABSENT;
}
