/*
 * The offer of a server is its features and its size limit (zk/keeper.h). Two reads fetch it, once
 * for each connection. They follow the requests that can be sent without it, so they delay none of
 * those, and a server that demands a login reports that to the user's request.
 */
#include "src/base/number.h"
#include "src/zk/client_impl.h"
#include "src/zk/code.h"

void zk_client_want_offer(struct zk_client *client)
{
	client->wants_offer = true;
}

bool zk_client_knows_offer(const struct zk_client *client)
{
	return client->offer.is_known;
}

zk_features_t zk_client_features(const struct zk_client *client)
{
	return client->offer.features;
}

/* A caller waits only after a reconnect, and only in an ensemble that has taken callers. */
bool zk_call_awaits_offer(const struct zk_client *client, const struct call *call)
{
	return !client->offer.is_known &&
	       (call->expected.size > 0 || (call->caller.size > 0 && client->has_met_callers &&
					    client->offer.caller_frame_size_max == 0));
}

static void ask(struct zk_client *client, enum call_kind kind, const char *path)
{
	struct zk_request request;

	zk_request_get_data(&request, bytes_of_text(path), false);
	list_append(&client->control, &zk_call_new(kind, &request)->link);
}

void zk_client_ask_offer(struct zk_client *client)
{
	if (client->offer.is_asked)
		return;
	client->offer.is_asked = true;
	ask(client, CALL_FEATURES, ZK_KEEPER_FLAGS_PATH);
	ask(client, CALL_SIZE_LIMIT, ZK_KEEPER_SIZE_PATH);
}

/* Any user may have created a real znode at the path, and its czxid is not 0. */
static struct bytes read_value(int32_t err, struct jute_reader *body)
{
	struct zk_get_data_response response;

	zk_get_data_response_read(body, &response);
	return err == ZK_OK && !body->error && response.stat.czxid == 0 ? response.data
									: BYTES_NULL;
}

/* Return the limit without the length word, or 0 if the text names no usable one. */
static size_t parse_size_limit(struct bytes text)
{
	const char *digits = text.data;
	int64_t size = 0;

	for (size_t i = 0; i < bytes_size(text); i++) {
		if (digits[i] < '0' || digits[i] > '9')
			return 0;
		size = number_min(size * 10 + (digits[i] - '0'), ZK_CLIENT_LEARNED_SIZE_MAX + 4);
	}
	return size - 4 < ZK_CLIENT_LEARNED_SIZE_MIN ? 0 : (size_t)size - 4;
}

void zk_client_take_offer(struct zk_client *client, const struct call *call, int32_t err,
			  struct jute_reader *body)
{
	struct bytes value = read_value(err, body);

	if (call->kind == CALL_FEATURES) {
		client->offer.features = zk_features_read(value);
		return;
	}
	client->server_size_max =
		client->offer.features & ZK_FEATURE(MAX_REQUEST_SIZE) ? parse_size_limit(value) : 0;
	client->offer.is_known = true;
	if ((client->offer.features & ZK_FEATURE(CALLER)) && client->server_size_max > 0) {
		client->offer.caller_frame_size_max = client->server_size_max;
		client->has_met_callers = true;
	}
}
