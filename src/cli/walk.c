#include "src/cli/walk.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* How many lists are on their way: the server works while we print. */
enum { AHEAD = 64 };

/* A znode whose children are still to be visited. */
struct place {
	char *path;
	struct answer *answer; /* NULL: not asked for yet */
};

/* The next place is the last: what is below a znode comes before its next sister. */
struct stack {
	struct place *places;
	size_t count;
	size_t capacity;
};

static void push(struct stack *stack, char *path)
{
	stack->places =
		mem_grow(stack->places, stack->count, &stack->capacity, sizeof(*stack->places));
	stack->places[stack->count++] = (struct place){.path = path};
}

static void release_place(struct shell *shell, struct place *place)
{
	if (place->answer) {
		session_abandon(shell->session, place->answer);
		answer_release(place->answer);
		free(place->answer);
	}
	free(place->path);
}

static void ask_ahead(struct shell *shell, struct stack *stack, bool watches)
{
	size_t first = stack->count > AHEAD ? stack->count - AHEAD : 0;

	for (size_t i = stack->count; i-- > first;) {
		struct place *place = &stack->places[i];
		struct zk_request request;
		char *path;

		if (place->answer)
			continue;
		path = session_path(shell->session, place->path);
		place->answer = mem_alloc(sizeof(*place->answer));
		zk_request_get_children2(&request, bytes_of_text(path), watches);
		session_begin(shell->session, &request, place->answer);
		free(path);
	}
}

/* The whole paths of the children, by name. */
static char **read_children(const char *parent, struct jute_reader *body, size_t *ret_count)
{
	struct zk_get_children2_response response;
	struct bytes name;
	char **paths;
	size_t count = 0;

	zk_get_children2_response_read(body, &response);
	if (body->error || response.children.count <= 0) {
		*ret_count = 0;
		return NULL;
	}
	paths = mem_alloc((size_t)response.children.count * sizeof(*paths));
	for (size_t at = 0; jute_strings_next(&response.children, &at, &name);)
		paths[count++] = zk_path_join(bytes_of_text(parent), name);
	qsort(paths, count, sizeof(*paths), text_compare);
	*ret_count = count;
	return paths;
}

static void visit_children(struct shell *shell, struct place *place, struct stack *stack,
			   walk_visit *visit, void *data)
{
	size_t count;
	char **paths = read_children(place->path, &place->answer->body, &count);

	visit(shell, (const char *const *)paths, count, data);
	for (size_t i = count; i-- > 0;)
		push(stack, paths[i]);
	free(paths);
}

static int visit_next(struct shell *shell, struct stack *stack, walk_visit *visit, void *data)
{
	struct place place = stack->places[--stack->count];
	int status = SHELL_OK;

	ASSERT(place.answer);
	switch (session_wait(shell->session, place.answer)) {
	case ZK_OK:
		visit_children(shell, &place, stack, visit, data);
		break;
	case ZK_NONODE:
		break;
	default:
		status = shell_fail_code(shell, place.answer, place.path);
	}
	release_place(shell, &place);
	return status;
}

int walk(struct shell *shell, const char *path, bool watches, walk_visit *visit, void *data)
{
	struct stack stack = {0};
	int status = shell_require_znode(shell, path, watches, session_ask);

	if (status != SHELL_OK)
		return status;
	visit(shell, &path, 1, data);
	push(&stack, mem_strdup(path));
	while (status == SHELL_OK && stack.count > 0) {
		ask_ahead(shell, &stack, watches);
		status = visit_next(shell, &stack, visit, data);
	}
	while (stack.count > 0)
		release_place(shell, &stack.places[--stack.count]);
	free(stack.places);
	return status;
}
