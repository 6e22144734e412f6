#include "t/fuzz/fuzz.h"

#include "src/base/assert.h"
#include "src/client/ensemble_query.h"
#include "src/zk/ensemble_text.h"
#include "src/zk/ensemble_warnings.h"

static void check_shown(const struct ensemble_view *view)
{
	char why[ENSEMBLE_TEXT_SIZE];
	struct buf text;

	buf_init(&text, SIZE_MAX);
	ensemble_write_report(&text, view);
	ensemble_write_json(&text, view);
	for (size_t i = 0; i < text.size; i++)
		ASSERT(text.data[i] == '\n' || (text.data[i] >= ' ' && text.data[i] <= '~'));
	buf_release(&text);
	for (size_t i = 0; i < view->member_count; i++)
		ASSERT(ensemble_can_hand_over(view, view->members[i].sid, why) || *why);
}

static void check_written(const struct ensemble_view *view)
{
	struct ensemble_view again;
	struct buf first, second;

	buf_init(&first, ENSEMBLE_ENCODED_SIZE_MAX);
	buf_init(&second, ENSEMBLE_ENCODED_SIZE_MAX);
	ensemble_view_write(&first, view);
	ASSERT(!first.error);
	ASSERT(ensemble_view_read(buf_bytes(&first), &again) == 0);
	ensemble_view_write(&second, &again);
	ASSERT(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
	ensemble_view_release(&again);
	buf_release(&first);
	buf_release(&second);
}

/*
 * A server's view of its ensemble, or its answer to srvr. Claims: whatever is read is shown in
 * printable characters, and is encoded to bytes that are read as the same.
 */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ensemble_view view;

	if (size > FUZZ_SIZE_MAX)
		return 0;
	if (ensemble_view_read(bytes_of(data, size), &view) < 0)
		ensemble_read_srvr(bytes_of(data, size), "host:2181", &view);
	ensemble_summarize_refusal(&view);
	check_shown(&view);
	check_written(&view);
	ensemble_view_release(&view);
	return 0;
}
