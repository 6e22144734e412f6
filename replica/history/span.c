/* Which moments a span has, and its description for users. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "replica/history/block.h"

static const char *const origin_texts[] = {
	[UNDO_LOG_STARTED] = "this server did not record older changes",
	[UNDO_LOG_SNAPSHOT] = "this server received a snapshot from the leader then",
	[UNDO_LOG_EXPIRED] = "older changes have expired (history.retain)",
	[UNDO_LOG_FULL] = "older changes did not fit (history.maxBytes)",
	[UNDO_LOG_NO_SPACE] = "older changes were removed because the disk was low on free space",
	[UNDO_LOG_LOST] =
		"older changes were lost to a slow disk, or a damaged, missing or unwritable file",
	[UNDO_LOG_OVERRUN] = "older changes were lost because the disk was too slow to record them",
};

const char *undo_log_origin_text(enum undo_log_origin origin)
{
	return origin_texts[origin];
}

void undo_log_describe_span(const struct undo_log_span *span, struct error *ret_text)
{
	/* Rounded up, the time is one that a user can ask for. */
	time_t seconds = (time_t)(span->first_ms / 1000 + (span->first_ms % 1000 > 0));
	char time[64];
	struct tm parts;

	if (!gmtime_r(&seconds, &parts) ||
	    !strftime(time, sizeof(time), "%Y-%m-%dT%H:%M:%SZ", &parts))
		(void)snprintf(time, sizeof(time), "an invalid time");
	(void)error_set(ret_text, 0,
			"history reaches from zxid 0x%" PRIx64 " (%s) to 0x%" PRIx64 "; %s",
			(uint64_t)span->first_zxid, time, (uint64_t)span->last_zxid,
			origin_texts[span->origin]);
	for (size_t i = 0; i < span->gap_count; i++)
		(void)error_set(ret_text, 0, "%s%s from 0x%" PRIx64 " to 0x%" PRIx64,
				ret_text->text, i == 0 ? "; a snapshot left a gap" : ", and",
				(uint64_t)span->gaps[i].from_zxid, (uint64_t)span->gaps[i].to_zxid);
}

const struct undo_log_gap *undo_log_span_find_gap(const struct undo_log_span *span, zxid_t zxid)
{
	for (size_t i = 0; i < span->gap_count; i++)
		if (zxid > span->gaps[i].from_zxid && zxid <= span->gaps[i].to_zxid)
			return &span->gaps[i];
	return NULL;
}

bool undo_log_span_has(const struct undo_log_span *span, zxid_t zxid)
{
	const struct undo_log_gap *gap = undo_log_span_find_gap(span, zxid);

	return zxid >= span->first_zxid && zxid <= span->last_zxid &&
	       (!gap || zxid == gap->to_zxid);
}

int undo_log_span_check_time(const struct undo_log_span *span, const struct undo_log_time *time,
			     struct error *ret_error)
{
	/* The clock has shown that time twice, or was wrong for a while and has been corrected. */
	bool is_repeated = time->zxid >= span->set_back_zxid && time->time_ms < span->set_back_ms &&
			   span->set_back_ms <= time->now_ms;
	bool is_before_step = time->zxid < span->set_back_zxid ||
			      undo_log_is_set_back(span->last_ms, time->now_ms);

	if (!is_repeated && !(time->is_age && is_before_step))
		return 0;
	return error_set(
		ret_error, -EINVAL,
		"a clock was set back, so that moment is ambiguous; use a zxid from zkcli log");
}
