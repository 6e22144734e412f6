#!/bin/sh
test_description='a large delete can be reverted, although memory is short and the disk stalls'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"

prereq_CC () { needs_program cc; }
prereq_CURL () { needs_program curl; }
prereq_SQLITE3 () { needs_program sqlite3; }

# Writes to the history wait while the file "stalled" exists. It grows by a byte every 10 ms.
cat >stall.c <<\END
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

ssize_t pwrite64(int fd, const void *data, size_t size, off64_t offset)
{
	char link[64], path[4096] = "";
	int flag;

	sprintf(link, "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, "/zkfs-1/history."))
		while ((flag = open(STALLED, O_WRONLY | O_APPEND)) >= 0) {
			write(flag, "", 1);
			close(flag);
			usleep(10000);
		}
	return pwritev64(fd, &(struct iovec){(void *)data, size}, 1, offset);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
	return pwrite64(fd, data, size, offset);
}
END

start_capped () {
	launch server env LD_PRELOAD="$PWD/stall.so" prlimit --data=$((512 << 20)) \
		"$builddir/zkfsd" -f server/zoo.cfg &&
	wait_until_it_serves
}

revert_and_compare () {
	cli revert /app "$before" >/dev/null &&
	greedy "$server_port" <<-\END
	client = Session()
	for n in range(3000):
	    client.ask(read(GET_DATA, b"/app/%d" % n))
	    assert client.frame()[20:-68] == number(n) * 7500, n
	END
}

test_expect_success CC,OWN_MEMORY 'deleteall needs little memory, and revert restores every value' - <<\EOT
	cc -D_GNU_SOURCE -DSTALLED="\"$PWD/stalled\"" -shared -fPIC -o stall.so stall.c &&
	prepare_server server history.maxBytes=1G &&
	start_capped &&
	greedy "$server_port" <<-\END &&
	client = Session()
	client.do(create(b"/app"), create(b"/other"))
	# The other znodes keep the deleted ones from leaving one large hole in the heap.
	for first in range(0, 3000, 30):
	    client.do(multi(part for n in range(first, first + 30) for part in (
	        create(b"/app/%d" % n, number(n) * 7500), create(b"/other/%d" % n, bytes(1000)))))
	END
	before=$(now) &&
	stop_zkfsd server &&
	start_capped &&
	size_kb=$(awk '/^VmData/ { print $2 }' "/proc/$server_pid/status") &&
	: >stalled &&
	cli deleteall /app &&
	test "$(awk '/^VmData/ { print $2 }' "/proc/$server_pid/status")" -lt $((size_kb + 45000)) &&
	rm stalled &&
	revert_and_compare
EOT

# An ordinary checkpoint of the tree waits only two seconds for the history.
test_expect_success CC,OWN_MEMORY 'a crash after the disk has stalled for 4 seconds costs no history' - <<\EOT
	stop_zkfsd server &&
	start_capped &&
	: >stalled &&
	cli deleteall /app -b 100 &&
	wait_for 60 'test "$(wc -c <stalled)" -ge 400' &&
	stop_zkfsd server KILL &&
	rm stalled &&
	start_capped &&
	revert_and_compare
EOT

test_expect_success CC,OWN_MEMORY 'writes do not wait for the backlog of a delete' - <<\EOT
	: >stalled &&
	cli deleteall /app &&
	greedy "$server_port" <<-\END &&
	client = Session()
	client.socket.settimeout(30)
	# Repeating a value fills the log, but adds little history.
	client.do(*[set_data(b"/other", bytes(MB))] * 150)
	END
	! grep "cannot keep up" server/log
EOT

test_expect_success CC,OWN_MEMORY 'endless creates and deletes cost the history, not the server' - <<\EOT
	greedy "$server_port" <<-\END &&
	Session().do(*[create(b"/big", bytes(MB)), delete(b"/big")] * 450)
	END
	rm stalled &&
	test_grep "cannot keep up" server/log &&
	test_fails_with "the disk was too slow" cli revert -n /app "$before" &&
	stop_zkfsd server
EOT

# is_stored ZXID: the tree's database has reached that zxid.
is_stored () {
	test "$(sqlite3 -readonly server/data/zkfs-1/tree.*.db "select zxid from tree")" -ge $(($1))
}

test_expect_success CC,OWN_MEMORY,SQLITE3 'very many deletes do not wait in memory for the history' - <<\EOT
	start_capped &&
	greedy "$server_port" <<-\END &&
	Session().do(create(b"/app"), *(
	    multi(create(b"/app/%d" % n, bytes(100)) for n in range(first, first + 5000))
	    for first in range(0, 60000, 5000)))
	END
	stop_zkfsd server &&
	start_capped &&
	: >stalled &&
	cli deleteall /app &&
	wait_for 30 "is_stored $(now)" &&
	rm stalled &&
	stop_zkfsd server
EOT

test_expect_success CC,OWN_MEMORY,CURL 'a snapshot over HTTP does not wait for the backlog' - <<\EOT
	free_port && http=$ret_port &&
	sed -i /^admin.enableServer/d server/zoo.cfg &&
	printf '%s\n' admin.serverAddress=127.0.0.1 "admin.serverPort=$http" \
		DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4= >>server/zoo.cfg &&
	start_capped &&
	greedy "$server_port" <<-\END &&
	Session().do(create(b"/app"), *(create(b"/app/%d" % n, bytes(MB)) for n in range(15)))
	END
	stop_zkfsd server &&
	start_capped &&
	: >stalled &&
	cli deleteall /app &&
	curl -fsS --noproxy '*' -m 40 -H 'Authorization: digest super:secret' -o snapshot \
		"http://127.0.0.1:$http/commands/snapshot" &&
	rm stalled &&
	stop_zkfsd server
EOT

test_done
