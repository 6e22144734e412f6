#ifndef SASL_PRINCIPAL_H
#define SASL_PRINCIPAL_H

/*
 * Names of Kerberos, service[/host][@REALM], and what an ACL of scheme sasl calls their owner
 * (SaslServerCallbackHandler, KerberosName).
 */
struct principal {
	char *service;
	char *host;  /* NULL: it has none */
	char *realm; /* NULL: it has none */
};

/* 0, or -EINVAL: it has more parts. */
int principal_parse(const char *text, struct principal *ret_principal);
void principal_release(struct principal *principal);

struct principal_rules {
	const char *default_realm; /* "": there is none */
	bool without_host;         /* zookeeper.kerberos.removeHostFromPrincipal */
	bool without_realm;        /* zookeeper.kerberos.removeRealmFromPrincipal */
};

/* The id of who has shown to be name, for the caller to free. Names of other realms stay whole. */
char *principal_id(const char *name, const struct principal_rules *rules);

#endif
