#include "replica/peers/peers_sasl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/sasl/exchange.h"
#include "src/sasl/principal.h"
#include "src/sasl/steps.h"
#include "src/tls/name.h"

enum { MAGIC_SIZE = 8, HEAD_SIZE = 16, ERROR_SIZE = 320 };

#define MAGIC UINT64_C(0x5f2435013501edcc)

enum status { STATUS_GOES_ON = 0, STATUS_SUCCESS = 1, STATUS_ERROR = -1 };

struct peers_sasl {
	const struct peers_sasl_rules *rules;
	struct conn *conn;
	enum peers_sasl_state state;
	char error[ERROR_SIZE];

	/* The side that accepts. */
	struct exchange *exchange; /* NULL until the other begins */
	int step_count;

	/* The side that connects. While a step is taken nothing is read. */
	struct steps *steps;
	void (*changed)(void *data);
	void *data;
	enum status status; /* that came with the token of the step */
	enum exchange_outcome outcome;
};

/* ---- packets ---- */

static void send_packet(struct peers_sasl *sasl, enum status status, struct bytes token)
{
	uint8_t head[HEAD_SIZE];

	endian_put_u64(head, MAGIC);
	endian_put_u32(head + 8, (uint32_t)status);
	endian_put_u32(head + 12, (uint32_t)token.size);
	conn_write(sasl->conn, bytes_of(head, sizeof(head)));
	conn_write(sasl->conn, bytes_of(token.data, bytes_size(token)));
	conn_flush(sasl->conn);
}

static void fail(struct peers_sasl *sasl, const char *what, const char *why)
{
	sasl->state = PEERS_SASL_FAILED;
	(void)snprintf(sasl->error, sizeof(sasl->error), "%s%s%s", what, *why ? ": " : "", why);
}

/* How many bytes it has; 0: it is not whole yet, or (then the state tells) it is none. */
static size_t read_packet(struct peers_sasl *sasl, struct bytes bytes, enum status *ret_status,
			  struct bytes *ret_token)
{
	const uint8_t *data = bytes.data;
	size_t size = bytes_size(bytes);
	int32_t token_size;

	if (size < HEAD_SIZE)
		return 0;
	token_size = (int32_t)endian_get_u32(data + 12);
	if (endian_get_u64(data) != MAGIC || token_size < -1 ||
	    token_size > PEERS_SASL_TOKEN_SIZE_MAX) {
		fail(sasl, "it sent an invalid SASL packet", "");
		return 0;
	}
	if (token_size > 0 && size - HEAD_SIZE < (size_t)token_size)
		return 0;
	*ret_status = (enum status)endian_get_u32(data + 8);
	*ret_token = token_size < 0 ? BYTES_NULL : bytes_of(data + HEAD_SIZE, (size_t)token_size);
	return HEAD_SIZE + bytes_size(*ret_token);
}

/* ---- who accepts ---- */

/* A server line may end the name in a dot, which a principal usually does not. */
static bool is_same_host(const char *of_principal, const char *of_server)
{
	char *relative = name_without_dot(of_server);
	bool is_same = strcmp(of_principal, of_server) == 0 || strcmp(of_principal, relative) == 0;

	free(relative);
	return is_same;
}

/* A principal's host must be one of the ensemble's. */
static bool is_member(const struct peers_sasl *sasl)
{
	const struct peers_sasl_rules *rules = sasl->rules;
	struct principal principal;
	bool is_found = false;

	if (strcmp(login_mechanism(rules->accepts), "GSSAPI") != 0)
		return true;
	if (principal_parse(exchange_peer(sasl->exchange), &principal) < 0)
		return false;
	for (size_t i = 0; principal.host && i < rules->server_count; i++)
		is_found = is_found ||
			   is_same_host(principal.host, rules->servers[i].addresses[0].host);
	principal_release(&principal);
	return is_found;
}

/* A peer that fails, and need not have tried, may go on. */
static void refuse(struct peers_sasl *sasl, const char *why)
{
	send_packet(sasl, STATUS_ERROR, bytes_of("", 0));
	if (sasl->rules->is_required)
		fail(sasl, "failed to authenticate by SASL", why);
	else
		sasl->state = PEERS_SASL_DONE;
}

static void accept_token(struct peers_sasl *sasl, struct bytes token)
{
	struct bytes answer;
	enum exchange_outcome outcome = exchange_step(sasl->exchange, token, &answer);

	if (outcome == EXCHANGE_FAILED) {
		refuse(sasl, exchange_error(sasl->exchange));
	} else if (outcome == EXCHANGE_GOES_ON) {
		if (++sasl->step_count > PEERS_SASL_STEPS_MAX)
			refuse(sasl, "its SASL exchange has too many steps");
		else
			send_packet(sasl, STATUS_GOES_ON, answer);
	} else if (!is_member(sasl)) {
		refuse(sasl, "its principal does not belong to a host of the ensemble");
	} else {
		send_packet(sasl, STATUS_SUCCESS, answer);
		sasl->state = PEERS_SASL_DONE;
	}
}

static size_t accept_bytes(struct peers_sasl *sasl, struct bytes bytes)
{
	enum status status;
	struct bytes token;
	size_t used;

	if (!sasl->exchange && bytes_size(bytes) < MAGIC_SIZE)
		return 0;
	if (!sasl->exchange && endian_get_u64(bytes.data) != MAGIC) {
		if (sasl->rules->is_required)
			fail(sasl,
			     "does not authenticate, which quorum.auth.serverRequireSasl requires",
			     "");
		else
			sasl->state = PEERS_SASL_DONE;
		return 0;
	}
	used = read_packet(sasl, bytes, &status, &token);
	if (used == 0)
		return 0;
	if (!sasl->exchange)
		sasl->exchange = exchange_accept(sasl->rules->accepts);
	accept_token(sasl, token);
	return used;
}

/* ---- who connects ---- */

/* What a step has come to, by the status of the packet that it was for. */
static void finish_step(struct peers_sasl *sasl, struct bytes answer)
{
	if (sasl->outcome == EXCHANGE_FAILED) {
		fail(sasl, "can't authenticate to it by SASL", steps_error(sasl->steps));
	} else if (sasl->status == STATUS_GOES_ON) {
		/* The first token may be empty, and no other is null. */
		send_packet(sasl, STATUS_GOES_ON, bytes_is_null(answer) ? bytes_of("", 0) : answer);
	} else if (sasl->outcome == EXCHANGE_DONE && bytes_size(answer) == 0) {
		sasl->state = PEERS_SASL_DONE;
	} else {
		fail(sasl, "ends SASL too early", "");
	}
}

static void on_step(enum exchange_outcome outcome, struct bytes answer, void *data)
{
	struct peers_sasl *sasl = data;

	sasl->outcome = outcome;
	conn_resume(sasl->conn);
	finish_step(sasl, answer);
	if (sasl->state != PEERS_SASL_GOES_ON)
		sasl->changed(sasl->data);
}

static void begin_step(struct peers_sasl *sasl, enum status status, struct bytes token)
{
	sasl->status = status;
	conn_pause(sasl->conn);
	steps_take(sasl->steps, token);
}

static size_t connect_bytes(struct peers_sasl *sasl, struct bytes bytes)
{
	enum status status;
	struct bytes token;
	size_t used;

	ASSERT(!steps_is_working(sasl->steps));
	used = read_packet(sasl, bytes, &status, &token);
	if (used == 0)
		return 0;
	if (status != STATUS_GOES_ON && status != STATUS_SUCCESS)
		fail(sasl, "rejects this server's SASL login", "");
	else if (sasl->outcome != EXCHANGE_DONE)
		begin_step(sasl, status, token);
	else if (status == STATUS_SUCCESS)
		sasl->state = PEERS_SASL_DONE;
	else
		fail(sasl, "continues the SASL exchange after its end", "");
	return used;
}

/* ---- both ---- */

struct peers_sasl *peers_sasl_connect(struct loop *loop, const struct peers_sasl_rules *rules,
				      const char *host, struct conn *conn,
				      void (*changed)(void *data), void *data)
{
	struct peers_sasl *sasl = peers_sasl_accept(rules, conn);

	sasl->changed = changed;
	sasl->data = data;
	sasl->steps = steps_new(loop, rules->connects, rules->principal, host, on_step, sasl);
	begin_step(sasl, STATUS_GOES_ON, bytes_of("", 0));
	return sasl;
}

struct peers_sasl *peers_sasl_accept(const struct peers_sasl_rules *rules, struct conn *conn)
{
	struct peers_sasl *sasl = mem_zalloc(sizeof(*sasl));

	sasl->rules = rules;
	sasl->conn = conn;
	return sasl;
}

void peers_sasl_free(struct peers_sasl *sasl)
{
	if (!sasl)
		return;
	steps_free(sasl->steps);
	exchange_free(sasl->exchange);
	free(sasl);
}

size_t peers_sasl_take(struct peers_sasl *sasl, struct bytes bytes)
{
	return sasl->steps ? connect_bytes(sasl, bytes) : accept_bytes(sasl, bytes);
}

enum peers_sasl_state peers_sasl_state(const struct peers_sasl *sasl)
{
	return sasl->state;
}

bool peers_sasl_is_optional(const struct peers_sasl *sasl)
{
	return !sasl->steps && !sasl->exchange && !sasl->rules->is_required;
}

const char *peers_sasl_error(const struct peers_sasl *sasl)
{
	return sasl->error;
}
