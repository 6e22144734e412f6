/* The command shed_connections (Commands.ShedConnectionsCommand). */
#include <string.h>

#include "replica/admin/commands.h"
#include "src/base/number.h"

/* As in Apache, the number may be quoted, and its fraction is dropped. */
const char *command_read_percentage(const struct admin_request *request, int64_t *ret_percentage)
{
	const char *text = request->member;

	if (request->is_malformed)
		return "Invalid JSON or failed to read request body: send {\"percentage\": 25}";
	if (!text)
		return "Missing required field: percentage";
	if (strpbrk(text, "eE") || !number_parse_bytes(bytes_of(text, strcspn(text, ".")),
						       NUMBER_SIGN, 0, 100, ret_percentage))
		return "Percentage must be between 0 and 100";
	return NULL;
}

void command_shed_connections(struct command_call *call)
{
	const struct admin_visitor *visitor = &call->request->visitor;
	/* A local visitor counts only if the client port would accept it too. */
	const struct server_asker asker = {.ids = auth_get_ids(&visitor->auth),
					   .address = visitor->address,
					   .is_local = visitor->sees_names};
	struct server *server = replica_server(call->view->replica);
	struct zk_shed_result result;
	int64_t percentage;

	if (!server_may_shed(server, &asker)) {
		call->status = 403;
		call->error =
			"Not authorized: this command needs the super user, or a user to whom "
			"the ACL of / gives all permissions";
		return;
	}
	call->error = command_read_percentage(call->request, &percentage);
	if (call->error) {
		call->status = 400;
		return;
	}
	result = server_shed(server, (int32_t)percentage, &asker);
	json_int(call->json, "connections_shed", result.closed_count);
	json_int(call->json, "percentage_requested", percentage);
}
