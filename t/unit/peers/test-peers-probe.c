/* Two servers with one ID connect to the election port (replica/peers/peers_probe.c). */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "replica/peers/peers_duplicates.h"
#include "replica/quorum/claim.h"
#include "replica/zab/duplicate.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/raw-socket.h"
#include "t/unit/peers/peers-fixture.h"

enum { SID = 7, LOWER_SID = 1, PROBE_SIZE = 28 };

#define REFUSAL_TOKEN UINT64_MAX

static int connect_peer(struct fixture *f)
{
	int fd = peer_connects(f);

	peer_initiates(fd, SID, 1);
	return fd;
}

static int vote_on(struct fixture *f, int fd, uint64_t process_id)
{
	const struct notification vote = {.version = NOTIFICATION_VERSION,
					  .config = bytes_of_text("")};
	const struct claim claim = {.version = bytes_of_text("zkfs 1.3.0-test"),
				    .process_id = process_id};
	struct buf buf;

	f->frame_count = 0;
	buf_init(&buf, 4096);
	put_u32(&buf, 0);
	notification_write(&buf, &vote);
	if (process_id != 0) /* Otherwise it is Apache's server. */
		claim_write(&buf, &claim);
	endian_put_u32(buf.data, (uint32_t)buf.size - 4);
	raw_send(fd, buf.data, buf.size);
	buf_release(&buf);
	turn_until(f, f->frame_count == 1);
	buf_reset(&f->seen);
	return fd;
}

/* The server starts, and the member connects and votes. */
static int begin(struct fixture *f, uint64_t process_id)
{
	start(f);
	return vote_on(f, connect_peer(f), process_id);
}

static int connect_second(struct fixture *f)
{
	int fd = connect_peer(f);

	peer_sends_frame(fd, "second");
	return fd;
}

static void send_probe(int fd, const char *kind, int64_t sender, int64_t receiver, uint64_t token)
{
	struct buf buf;

	buf_init(&buf, 64);
	put_u32(&buf, PROBE_SIZE);
	buf_append_text(&buf, kind);
	put_u64(&buf, (uint64_t)sender);
	put_u64(&buf, (uint64_t)receiver);
	put_u64(&buf, token);
	raw_send(fd, buf.data, buf.size);
	buf_release(&buf);
}

/* Returns the token. */
static uint64_t expect_probe(struct fixture *f, int fd, const char *kind)
{
	uint8_t got[4 + PROBE_SIZE];

	turn_until(f, recv(fd, got, sizeof(got), 0) == sizeof(got));
	assert_memory_equal(got + 4, kind, 4);
	assert_int_equal(endian_get_u64(got + 8), MYID);
	assert_int_equal(endian_get_u64(got + 16), SID);
	return endian_get_u64(got + 24);
}

/* There is data, or the server has closed the connection. */
static bool is_readable(int fd)
{
	char byte;

	return recv(fd, &byte, 1, MSG_PEEK) >= 0 || errno != EAGAIN;
}

static void refuse_second(struct fixture *f, int member, msec_t pause_ms)
{
	int second = connect_second(f);
	uint64_t token = expect_probe(f, member, "zkp?");
	msec_t end_ms = loop_now_ms(&f->loop) + pause_ms;

	turn_until(f, loop_now_ms(&f->loop) >= end_ms);
	send_probe(member, "zkp!", SID, MYID, token);
	turn_until(f, is_readable(second));
	if (f->duplicate_count > 0)
		assert_int_equal(expect_probe(f, second, "zkp!"), REFUSAL_TOKEN);
	peer_sees_the_end(f, second);
	assert_int_equal(f->frame_count, 1);
}

static void expect_replaced(struct fixture *f, int member, int second)
{
	turn_until(f, saw(f, "7:second|"));
	peer_sees_the_end(f, member);
	close(second);
}

static void a_second_server_that_keeps_coming_is_reported_and_waits_longer(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1), second;

	refuse_second(f, member, 0);
	assert_int_equal(f->duplicate_count, 0);
	turn_until(f, (refuse_second(f, member, 20), f->duplicate_count > 0));
	refuse_second(f, member, 2 * (msec_t)DUPLICATE_PROBE_MS);
	/* The end of the member's connection ends even the long wait. */
	second = connect_second(f);
	expect_probe(f, member, "zkp?");
	close(member);
	turn_until(f, saw(f, "7:second|"));
	close(second);
}

static void the_answer_to_an_earlier_probe_proves_nothing(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1), earlier = connect_peer(f);
	uint64_t token = expect_probe(f, member, "zkp?");
	int second = connect_second(f);

	expect_probe(f, member, "zkp?");
	send_probe(member, "zkp!", SID, MYID, token);
	peer_sees_the_end(f, earlier);
	expect_replaced(f, member, second);
}

static void a_member_that_still_answers_earlier_probes_gets_more_time(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1), second = connect_second(f);
	uint64_t token = expect_probe(f, member, "zkp?");

	for (int i = 0; i < 8; i++) {
		msec_t end_ms = loop_now_ms(&f->loop) + DUPLICATE_PROBE_MS / 4;

		send_probe(member, "zkp!", SID, MYID, token - 1);
		turn_until(f, loop_now_ms(&f->loop) >= end_ms);
	}
	assert_int_equal(f->frame_count, 1);
	expect_replaced(f, member, second);
}

static void a_stalled_server_reads_before_it_decides(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1), second = connect_second(f);

	send_probe(member, "zkp!", SID, MYID, expect_probe(f, member, "zkp?"));
	uv_sleep(2 * DUPLICATE_PROBE_MS); /* This is the stall. */
	peer_sees_the_end(f, second);
	close(member);
}

static int connect_from_line(struct fixture *f)
{
	int fd = peer_connects(f);

	peer_initiates(fd, SID, (uint16_t)f->servers[at(SID)].addresses[0].election_port);
	peer_sends_frame(fd, "second");
	return fd;
}

static void the_server_at_the_configured_address_needs_no_probe(void **state)
{
	int clone = begin(*state, 1);

	expect_replaced(*state, clone, connect_from_line(*state));
}

static void the_configured_port_on_another_host_is_not_enough(void **state)
{
	struct fixture *f = *state;
	int member, second;

	memcpy(f->servers[at(SID)].addresses[0].host, "127.0.0.2", sizeof("127.0.0.2"));
	member = begin(f, 1);
	second = connect_from_line(f);
	send_probe(member, "zkp!", SID, MYID, expect_probe(f, member, "zkp?"));
	peer_sees_the_end(f, second);
	close(member);
}

static void a_replacement_without_a_probe_is_logged(void **state)
{
	struct fixture *f = *state;
	int clone = begin(f, 1), original = connect_from_line(f), saved = dup(STDERR_FILENO);
	FILE *log = tmpfile();
	char text[1024] = "";

	assert_non_null(log);
	assert_true(dup2(fileno(log), STDERR_FILENO) >= 0);
	log_set_level(LOG_LEVEL_INFO);
	expect_replaced(f, clone, original);
	assert_true(dup2(saved, STDERR_FILENO) >= 0);
	close(saved);
	assert_true(pread(fileno(log), text, sizeof(text) - 1, 0) > 0);
	assert_int_equal(fclose(log), 0);
	assert_non_null(strstr(text, "server 7 at its configured address, /127.0.0.1:"));
	assert_non_null(strstr(text, "replaces the connection with /127.0.0.1:"));
}

static void pass_redial_time(struct fixture *f)
{
	msec_t end_ms = loop_now_ms(&f->loop) + 4 * (msec_t)PEERS_REDIAL_MS_MIN;

	turn_until(f, loop_now_ms(&f->loop) >= end_ms);
}

static int expect_call(struct fixture *f, int listener)
{
	int fd = peer_accepts(f, listener);

	peer_sees_initiation(f, fd);
	return fd;
}

static void expect_no_call(struct fixture *f, int64_t sid)
{
	pass_redial_time(f);
	assert_true(accept(f->listeners[at(sid)], NULL, NULL) < 0);
}

static void the_configured_address_is_called_until_it_is_reached(void **state)
{
	struct fixture *f = *state;
	int clone = begin(f, 1);

	pass_redial_time(f);
	peer_listens(f, SID);
	peer_sees_the_end(f, expect_call(f, f->listeners[at(SID)]));
	assert_int_equal(f->unreachable_count, 0);
	expect_replaced(f, clone, connect_from_line(f));
}

static void a_member_behind_nat_is_called_once_even_if_it_reconnects(void **state)
{
	struct fixture *f = *state;
	int first, second;

	peer_listens(f, SID);
	first = begin(f, 1);
	close(expect_call(f, f->listeners[at(SID)]));
	second = vote_on(f, connect_peer(f), 1);
	expect_no_call(f, SID);
	close(first);
	close(second);
}

static void an_apache_server_behind_nat_is_not_called(void **state)
{
	int member;

	peer_listens(*state, SID);
	member = begin(*state, 0);
	expect_no_call(*state, SID);
	close(member);
}

static void ask_for_call(struct fixture *f, uint16_t port)
{
	int fd = peer_connects(f);

	peer_initiates(fd, LOWER_SID, port);
	peer_sees_the_end(f, fd);
}

static int connect_lower_from_elsewhere(struct fixture *f)
{
	uint16_t port = raw_free_port();
	int listener = raw_listen(port), fd;
	const struct ensemble_view alone = {.grade = ENSEMBLE_HEALTHY};
	int64_t sid;

	/* This server has been ready, so it asks nobody about its own line. */
	assert_false(peers_election_awaits(f->peers, &alone, &sid));
	ask_for_call(f, port);
	fd = expect_call(f, listener);
	close(listener);
	return vote_on(f, fd, 1);
}

static void a_slow_call_that_gave_way_to_a_clone_is_repeated(void **state)
{
	struct fixture *f = *state;
	uint16_t port = (uint16_t)f->servers[at(LOWER_SID)].addresses[0].election_port;
	int fillers[ACCEPTED_MAX], dead = listen_and_be_dead(f, LOWER_SID, fillers);
	int clone, original;

	start(f);
	ask_for_call(f, port);
	clone = connect_lower_from_elsewhere(f);
	close_dead(dead, fillers);
	peer_listens(f, LOWER_SID);
	original = expect_call(f, f->listeners[at(LOWER_SID)]);
	peer_sees_the_end(f, clone);
	close(original);
}

static void a_listener_at_the_old_address_disturbs_a_moved_member_once(void **state)
{
	struct fixture *f = *state;
	int member, wrong;

	peer_listens(f, LOWER_SID);
	start(f);
	member = connect_lower_from_elsewhere(f);
	wrong = expect_call(f, f->listeners[at(LOWER_SID)]);
	peer_sees_the_end(f, member);
	member = connect_lower_from_elsewhere(f);
	expect_no_call(f, LOWER_SID);
	close(wrong);
	close(member);
}

/* A proxy without a backend closes each connection, until the member is reported as unreachable. */
static void close_all_calls(struct fixture *f)
{
	size_t count = f->unreachable_count;

	for (uint64_t begin_ms = uv_hrtime() / 1000000; f->unreachable_count == count;) {
		int fd;

		turn(f, begin_ms);
		while ((fd = accept(f->listeners[at(LOWER_SID)], NULL, NULL)) >= 0)
			close(fd);
	}
}

static void a_proxy_without_a_backend_disturbs_a_moved_member_once(void **state)
{
	struct fixture *f = *state;
	int member;

	peer_listens(f, LOWER_SID);
	start(f);
	member = connect_lower_from_elsewhere(f);
	close_all_calls(f);
	peer_sees_the_end(f, member);
	member = connect_lower_from_elsewhere(f);
	expect_no_call(f, LOWER_SID);
	close(member);
}

static void a_second_address_that_refuses_does_not_change_that(void **state)
{
	struct fixture *f = *state;
	struct quorum_server *server = &f->servers[at(LOWER_SID)];

	server->addresses[server->address_count++] = (struct quorum_address){
		.host = mem_strdup("127.0.0.1"), .election_port = raw_free_port()};
	a_proxy_without_a_backend_disturbs_a_moved_member_once(state);
}

static void a_member_whose_proxy_failed_is_called_when_a_clone_returns(void **state)
{
	struct fixture *f = *state;
	int clone, original;

	peer_listens(f, LOWER_SID);
	start(f);
	for (int i = 0; i < 2; i++) {
		clone = connect_lower_from_elsewhere(f);
		original = vote_on(f, expect_call(f, f->listeners[at(LOWER_SID)]), 2);
		peer_sees_the_end(f, clone);
		close(original);
		close_all_calls(f);
	}
}

static void failed_calls_to_the_old_address_do_not_delay_a_reconnection(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1);
	msec_t end_ms = loop_now_ms(&f->loop) + PEERS_REDIAL_MS_MAX;

	turn_until(f, loop_now_ms(&f->loop) >= end_ms);
	close(member);
	turn_until(f, f->unreachable_count == 1);
	end_ms = loop_now_ms(&f->loop) + PEERS_REDIAL_MS_MAX * 3 / 4;
	peer_listens(f, SID);
	sends(f, SID, "vote");
	close(expect_call(f, f->listeners[at(SID)]));
	assert_true(loop_now_ms(&f->loop) < end_ms);
}

static void an_apache_server_gets_no_probe(void **state)
{
	int member = begin(*state, 0);

	expect_replaced(*state, member, connect_second(*state));
}

static void a_foreign_server_gets_no_probe(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1);

	f->is_foreign = true;
	expect_replaced(f, member, connect_second(f));
}

static void only_a_probe_with_the_right_ids_is_answered(void **state)
{
	int member = begin(*state, 1);

	send_probe(member, "zkp!", SID, MYID, 1);
	send_probe(member, "zkp?", 9, MYID, 2);
	send_probe(member, "zkp?", SID, 1, 3);
	send_probe(member, "zkp?", SID, MYID, 4);
	assert_int_equal(expect_probe(*state, member, "zkp!"), 4);
	close(member);
}

static bool says_line_is_reached(struct fixture *f, int member)
{
	uint8_t is_reached;

	send_probe(member, "zkp?", SID, MYID, 0);
	assert_int_equal(expect_probe(f, member, "zkp!"), 0);
	turn_until(f, recv(member, &is_reached, 1, 0) == 1);
	return is_reached;
}

static void a_member_is_told_whether_its_line_was_reached(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1);

	assert_false(says_line_is_reached(f, member));
	peer_listens(f, SID);
	close(expect_call(f, f->listeners[at(SID)]));
	assert_true(says_line_is_reached(f, member));
	close(member);
}

static void answers_about_the_line_do_not_keep_a_newcomer_out(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1), second = connect_second(f);

	expect_probe(f, member, "zkp?");
	turn_until(f, is_readable(member) || (send_probe(member, "zkp!", SID, MYID, 0), false));
	expect_replaced(f, member, second);
}

static void only_a_refusal_with_the_right_ids_is_reported(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1);

	send_probe(member, "zkp!", SID, MYID + 1, REFUSAL_TOKEN);
	send_probe(member, "zkp!", SID + 1, MYID, REFUSAL_TOKEN);
	send_probe(member, "zkp?", SID, MYID, REFUSAL_TOKEN);
	expect_probe(f, member, "zkp!");
	assert_int_equal(f->refused_by, 0);
	send_probe(member, "zkp!", SID, MYID, REFUSAL_TOKEN);
	turn_until(f, f->refused_by == SID);
	close(member);
}

/* Each call ends by itself, even one that waits for a refusal. */
static void a_caller_that_is_ignored_reads_the_refusal(void **state)
{
	struct fixture *f = *state;
	int call_count = 0;

	peer_listens(f, SID);
	start(f);
	sends(f, SID, "vote");
	while (f->refused_by == 0) {
		int call = peer_accepts(f, f->listeners[at(SID)]);

		assert_in_range(++call_count, 1, 6);
		peer_sees_initiation(f, call);
		peer_sends_frame(call, "no vote counts on a call");
		send_probe(call, "zkp!", SID, MYID, REFUSAL_TOKEN);
		peer_sees_the_end(f, call);
	}
	assert_true(call_count > 2);
	assert_int_equal(f->frame_count, 0);
	assert_int_equal(f->unreachable_count, 0);
	close(peer_accepts(f, f->listeners[at(SID)]));
}

static void a_member_can_be_removed_during_a_probe(void **state)
{
	struct fixture *f = *state;
	int member = begin(f, 1), second = connect_second(f);

	expect_probe(f, member, "zkp?");
	peers_election_set_servers(f->peers, f->servers, 2);
	peer_sees_the_end(f, second);
	close(member);
}

static void the_server_can_stop_during_a_probe(void **state)
{
	int member = begin(*state, 1), second = connect_second(*state);

	expect_probe(*state, member, "zkp?");
	close(second);
	close(member);
}

static void warnings_are_limited_and_expire(void **state)
{
	struct peers_duplicates duplicates = {0};
	struct ensemble_checkup early = {0}, late = {0};

	for (int64_t sid = 0; sid <= PEERS_DUPLICATES_MAX; sid++)
		peers_duplicates_note(&duplicates, sid, "/a:1", "/b:2", 0);
	peers_duplicates_note(&duplicates, 1, "/a:1", "/c:3", 1);
	peers_duplicates_warn(&duplicates, 1, &early);
	assert_int_equal(early.warning_count, PEERS_DUPLICATES_MAX);
	peers_duplicates_warn(&duplicates, DUPLICATE_MEMORY_MS, &late);
	assert_int_equal(late.warning_count, 1);
	assert_non_null(strstr(late.warnings[0].text, "ID 1: a:1 is connected, and c:3 was"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_second_server_that_keeps_coming_is_reported_and_waits_longer),
		TEST(the_answer_to_an_earlier_probe_proves_nothing),
		TEST(a_member_that_still_answers_earlier_probes_gets_more_time),
		TEST(a_stalled_server_reads_before_it_decides),
		TEST(the_server_at_the_configured_address_needs_no_probe),
		TEST(the_configured_port_on_another_host_is_not_enough),
		TEST(a_replacement_without_a_probe_is_logged),
		TEST(the_configured_address_is_called_until_it_is_reached),
		TEST(a_member_behind_nat_is_called_once_even_if_it_reconnects),
		TEST(an_apache_server_behind_nat_is_not_called),
		TEST(a_slow_call_that_gave_way_to_a_clone_is_repeated),
		TEST(a_listener_at_the_old_address_disturbs_a_moved_member_once),
		TEST(a_proxy_without_a_backend_disturbs_a_moved_member_once),
		TEST(a_second_address_that_refuses_does_not_change_that),
		TEST(a_member_whose_proxy_failed_is_called_when_a_clone_returns),
		TEST(failed_calls_to_the_old_address_do_not_delay_a_reconnection),
		TEST(an_apache_server_gets_no_probe),
		TEST(a_foreign_server_gets_no_probe),
		TEST(only_a_probe_with_the_right_ids_is_answered),
		TEST(a_member_is_told_whether_its_line_was_reached),
		TEST(answers_about_the_line_do_not_keep_a_newcomer_out),
		TEST(only_a_refusal_with_the_right_ids_is_reported),
		TEST(a_caller_that_is_ignored_reads_the_refusal),
		TEST(a_member_can_be_removed_during_a_probe),
		TEST(the_server_can_stop_during_a_probe),
		TEST(warnings_are_limited_and_expire),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
