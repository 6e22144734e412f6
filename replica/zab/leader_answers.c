#include "replica/zab/leader_answers.h"

#include <stdlib.h>

#include "replica/zab/action.h"
#include "replica/zab/lead.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

struct held_answer {
	struct list link;
	zxid_t after; /* the last commit that the broadcast had sent before it */
	struct blob *packet;
};

static void free_answer(struct feed *feed, struct held_answer *answer)
{
	feed->answers_size -= sizeof(*answer) + answer->packet->size;
	list_remove(&answer->link);
	blob_unref(answer->packet);
	free(answer);
}

void leader_answer(struct zab *zab, zab_link_t link, const struct zab_packet *packet)
{
	struct learner *learner = leader_find(zab, link);
	struct held_answer *answer;
	struct feed *feed;

	if (!learner || learner->phase != LEARNER_SYNCED)
		return;
	feed = &learner->feed;
	/*
	 * A batch may have brought every commit, although the learner is still behind. READERS must
	 * precede the next PING and the next proposal.
	 */
	if (!feed->is_behind || learner->informed >= zab->lead->informed ||
	    packet->type == ZAB_READERS) {
		zab_send_packet(zab, learner->link, packet);
		return;
	}
	answer = mem_alloc(sizeof(*answer));
	answer->after = zab->lead->informed;
	answer->packet = zab_encode(zab, packet);
	list_append(&feed->answers, &answer->link);
	feed->answers_size += sizeof(*answer) + answer->packet->size;
}

void leader_send_answers(struct zab *zab, struct learner *learner)
{
	list_for_each_safe (&learner->feed.answers, at) {
		struct held_answer *answer = list_item(at, struct held_answer, link);

		if (answer->after > learner->informed)
			return;
		zab_send_encoded(zab, learner->link, blob_ref(answer->packet));
		free_answer(&learner->feed, answer);
	}
}

void leader_forget_answers(struct feed *feed)
{
	list_for_each_safe (&feed->answers, at)
		free_answer(feed, list_item(at, struct held_answer, link));
}
