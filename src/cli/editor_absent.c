/* editor.h without libedit. There is never an editor, so zkcli reads plain lines. */
#include "src/cli/editor.h"

struct editor *editor_new(struct shell *shell)
{
	return NULL;
}

void editor_free(struct editor *editor)
{
}

struct bytes editor_next(struct editor *editor)
{
	return (struct bytes){0};
}
