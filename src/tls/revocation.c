#include "src/tls/revocation.h"

#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "src/base/mem.h"
#include "src/tls/credentials.h"
#include "src/tls/expiry.h"
#include "src/tls/freshness.h"
#include "src/tls/stamp.h"

/* A URL that was asked for. */
struct place {
	char *url;
	X509_CRL *list; /* NULL: it is not there yet */
	struct freshness freshness;
	struct stamp stamp; /* of a file, before it was last read */
};

struct revocation {
	revocation_fetch *fetch;
	revocation_warn *warn;
	struct responders *responders;
	void *data;
	struct place places[REVOCATION_PLACES_MAX];
	size_t count;
};

/* ---- URLs ---- */

/* "file:/etc/ssl/ca.crl" and "file:///etc/ssl/ca.crl": the path; NULL for any other URL. */
static const char *path_of(const char *url)
{
	static const char scheme[] = "file:";

	if (strncmp(url, scheme, sizeof(scheme) - 1) != 0)
		return NULL;
	url += sizeof(scheme) - 1;
	if (strncmp(url, "//", 2) == 0)
		url = strchr(url + 2, '/');
	return url && *url == '/' ? url : NULL;
}

static struct place *find_place(struct revocation *revocation, const char *url)
{
	for (size_t i = 0; i < revocation->count; i++)
		if (strcmp(revocation->places[i].url, url) == 0)
			return &revocation->places[i];
	return NULL;
}

/* NULL: there are too many. */
static struct place *get_place(struct revocation *revocation, const char *url)
{
	struct place *place = find_place(revocation, url);

	if (place || revocation->count == REVOCATION_PLACES_MAX)
		return place;
	place = &revocation->places[revocation->count++];
	*place = (struct place){.url = mem_strdup(url)};
	return place;
}

X509_CRL *revocation_load(const char *url)
{
	return path_of(url) ? credentials_read_crl(path_of(url)) : credentials_fetch_crl(url);
}

static void take(struct place *place, X509_CRL *list)
{
	place->freshness.is_awaited = false;
	/* A server may be unreachable for a while, but a missing file is a missing list. */
	if (!list && !path_of(place->url))
		return;
	X509_CRL_free(place->list);
	place->list = list;
	if (list)
		freshness_take(&place->freshness, time(NULL),
			       expiry_seconds(X509_CRL_get0_nextUpdate(list)));
	else
		place->freshness.taken_s = 0;
}

void revocation_take(struct revocation *revocation, const char *url, X509_CRL *list)
{
	take(find_place(revocation, url), list);
}

static void refresh(struct revocation *revocation, struct place *place, time_t now_s,
		    time_t retry_s)
{
	const char *path = path_of(place->url);
	bool has_changed;

	if (place->freshness.is_awaited)
		return;
	has_changed = path && stamp_update(&place->stamp, path);
	if (!has_changed && !freshness_is_due(&place->freshness, now_s, retry_s))
		return;
	freshness_ask(&place->freshness, now_s);
	if (path && (place->stamp.size <= REVOCATION_SMALL_FILE_SIZE || !revocation->fetch))
		take(place, credentials_read_crl(path));
	else
		revocation->fetch(place->url, revocation->data);
}

void revocation_refresh(struct revocation *revocation, time_t now_s)
{
	for (size_t i = 0; i < revocation->count; i++)
		refresh(revocation, &revocation->places[i], now_s, FRESHNESS_TIMER_RETRY_S);
}

/* What is known of it now, for the caller; NULL: nothing. */
static X509_CRL *ask(struct revocation *revocation, const char *url)
{
	struct place *place = get_place(revocation, url);
	time_t now_s = time(NULL);

	if (!place)
		return NULL;
	refresh(revocation, place, now_s, FRESHNESS_RETRY_S);
	if (freshness_needs_warning(&place->freshness, time(NULL)))
		revocation->warn(url, now_s - place->freshness.taken_s, revocation->data);
	if (place->list)
		(void)X509_CRL_up_ref(place->list); /* always 1 */
	return place->list;
}

/* ---- distribution points ---- */

static void add_list_at(struct revocation *revocation, STACK_OF(X509_CRL) * lists,
			const GENERAL_NAME *name)
{
	const ASN1_STRING *text;
	X509_CRL *list = NULL;
	char *url;
	int type;

	text = GENERAL_NAME_get0_value(name, &type);
	if (type != GEN_URI)
		return;
	url = mem_dup(ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text));
	if (path_of(url) || (revocation->fetch && strncmp(url, "http:", 5) == 0))
		list = ask(revocation, url);
	if (list)
		sk_X509_CRL_push(lists, list);
	free(url);
}

static void add_lists_of_points(struct revocation *revocation, STACK_OF(X509_CRL) * lists,
				X509 *certificate)
{
	STACK_OF(DIST_POINT) *points =
		X509_get_ext_d2i(certificate, NID_crl_distribution_points, NULL, NULL);

	for (int i = 0; i < sk_DIST_POINT_num(points); i++) {
		const DIST_POINT *point = sk_DIST_POINT_value(points, i);

		/* Type 0 is a full name, 1 one that is relative to the authority's. */
		if (!point->distpoint || point->distpoint->type != 0)
			continue;
		for (int j = 0; j < sk_GENERAL_NAME_num(point->distpoint->name.fullname); j++)
			add_list_at(revocation, lists,
				    sk_GENERAL_NAME_value(point->distpoint->name.fullname, j));
	}
	sk_DIST_POINT_pop_free(points, DIST_POINT_free);
}

/*
 * OpenSSL looks at signatures last. Before anything is read or fetched because a certificate says
 * so, that must be what an authority has signed, and not what anybody may write.
 */
static bool is_signed(const X509_STORE_CTX *verification)
{
	STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(verification);
	int last = sk_X509_num(chain) - 1;

	for (int i = X509_STORE_CTX_get_error_depth(verification); i < last; i++) {
		EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(chain, i + 1));

		if (!key || X509_verify(sk_X509_value(chain, i), key) != 1)
			return false;
	}
	return true;
}

static struct revocation *revocation_of(const X509_STORE_CTX *verification)
{
	return X509_STORE_get_ex_data(X509_STORE_CTX_get0_store(verification), 0);
}

static enum verdict ask_responder(const X509_STORE_CTX *verification)
{
	struct responders *responders = revocation_of(verification)->responders;
	STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(verification);
	int depth = X509_STORE_CTX_get_error_depth(verification);

	if (!responders || depth + 1 >= sk_X509_num(chain) || !is_signed(verification))
		return VERDICT_NONE;
	return responders_judge(responders, sk_X509_value(chain, depth),
				sk_X509_value(chain, depth + 1));
}

bool revocation_is_good(X509_STORE_CTX *verification)
{
	enum verdict verdict = ask_responder(verification);

	if (verdict == VERDICT_REVOKED)
		X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
	return verdict == VERDICT_GOOD;
}

/* ---- what OpenSSL asks ---- */

/* OpenSSL takes the newest that fits, and checks who has signed it. */
static STACK_OF(X509_CRL) * find_lists(const X509_STORE_CTX *verification, const X509_NAME *issuer)
{
	struct revocation *revocation = revocation_of(verification);
	STACK_OF(X509_CRL) * lists;

	/* Without any list revocation_is_good has the word. */
	if (ask_responder(verification) != VERDICT_NONE)
		return NULL;
	lists = X509_STORE_CTX_get1_crls(verification, issuer);
	if (!lists)
		lists = sk_X509_CRL_new_null();
	if (is_signed(verification))
		add_lists_of_points(revocation, lists,
				    X509_STORE_CTX_get_current_cert(verification));
	return lists;
}

void revocation_check_with(struct revocation *revocation, X509_STORE *store)
{
	/* These fail for want of memory only. The first index is the application's. */
	(void)X509_STORE_set_ex_data(store, 0, revocation);
	(void)X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
	X509_STORE_set_lookup_crls(store, find_lists);
}

/* ---- life ---- */

struct revocation *revocation_new(revocation_fetch *fetch, revocation_warn *warn,
				  struct responders *responders, void *data)
{
	struct revocation *revocation = mem_zalloc(sizeof(*revocation));

	revocation->fetch = fetch;
	revocation->warn = warn;
	revocation->responders = responders;
	revocation->data = data;
	return revocation;
}

void revocation_free(struct revocation *revocation)
{
	if (!revocation)
		return;
	for (size_t i = 0; i < revocation->count; i++) {
		free(revocation->places[i].url);
		X509_CRL_free(revocation->places[i].list);
	}
	free(revocation);
}
