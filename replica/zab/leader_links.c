#include "replica/zab/leader_links.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/zab/action.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_answers.h"
#include "replica/zab/patience.h"
#include "replica/zab/self.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

void leader_accept(struct zab *zab, zab_link_t link)
{
	struct learner *learner;

	if (zab->lead->learner_count >= ZAB_LINKS_MAX) {
		zab_log(zab, LOG_LEVEL_WARN, "closing a connection: %d others are already open",
			ZAB_LINKS_MAX);
		zab_close_link(zab, link, "there are too many learners");
		return;
	}
	learner = mem_zalloc(sizeof(*learner));
	learner->link = link;
	learner->sid = -1;
	list_init(&learner->feed.answers);
	learner->deadline_ms = zab->now_ms + zab_init_limit_ms(zab) + zab_sync_limit_ms(zab);
	list_append(&zab->lead->learners, &learner->link_in_list);
	zab->lead->learner_count++;
}

void leader_send_info(struct zab *zab, const struct learner *learner, uint32_t epoch)
{
	struct zab_packet packet = zab_plain(ZAB_LEADERINFO, zxid_make(epoch, 0));
	struct zab_leader_info info = {.identity = zab->lead->identity,
				       .has_grants = zab->config.has_grants};
	/* Otherwise the learner takes the voter set from this server's lines in NEWLEADER. */
	bool has_voter_sets = zab_is_master(zab) ? zab->storing.voter_sets.count > 0
						 : !voter_sets_match(&zab->storing.voter_sets,
								     &zab->committed_members);
	struct buf data;

	if (has_voter_sets)
		info.voter_sets = zab->storing.voter_sets;
	if (learner->process_id != 0)
		info.process_id = zab_own_process(zab);
	buf_init(&data, ZAB_LEADER_INFO_SIZE_MAX);
	zab_leader_info_write(&data, &info);
	packet.data = buf_bytes(&data);
	zab_send_packet(zab, learner->link, &packet);
	buf_release(&data);
}

void leader_drop(struct zab *zab, struct learner *learner, enum log_level level, const char *format,
		 ...)
{
	char text[256];
	va_list arguments;

	if (learner->phase == LEARNER_GONE)
		return;
	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments); /* a long one is cut */
	va_end(arguments);
	zab_log(zab, level, "learner %lld: %s", (long long)learner->sid, text);
	if (learner->link != ZAB_LINK_NONE)
		zab_close_link(zab, learner->link,
			       "the leader has dropped this learner, as logged above");
	leader_note_silence(zab, learner);
	view_lose_learner(zab, learner);
	learner->phase = LEARNER_GONE;
}

static void free_learner(struct learner *learner)
{
	list_remove(&learner->link_in_list);
	history_release(&learner->feed.backlog);
	leader_forget_answers(&learner->feed);
	blob_unref(learner->held.data);
	free(learner);
}

void leader_sweep(struct zab *zab)
{
	list_for_each_safe (&zab->lead->learners, at) {
		struct learner *learner = list_item(at, struct learner, link_in_list);

		if (learner->phase != LEARNER_GONE)
			continue;
		free_learner(learner);
		zab->lead->learner_count--;
	}
}

void leader_free(struct zab *zab)
{
	if (!zab->lead)
		return;
	list_for_each_safe (&zab->lead->learners, at)
		free_learner(list_item(at, struct learner, link_in_list));
	members_release(&zab->lead->former_members);
	free(zab->lead->syncs.waiting);
	free(zab->lead);
	zab->lead = NULL;
}

void leader_end(struct zab *zab)
{
	leader_for_each(zab, learner)
	{
		zab_close_link(zab, learner->link, "this server has stopped leading");
		view_lose_learner(zab, learner);
		learner->phase = LEARNER_GONE;
	}
	leader_free(zab);
	zab_emit(zab, ZAB_UNLISTEN, NULL);
}
