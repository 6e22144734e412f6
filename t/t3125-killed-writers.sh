#!/bin/sh
test_description='seeded trials: no kill publishes a partial value, and no healthy run loses its value'
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,FDINFO_INO

# Each writes the lines 1 to 6 to $0. The shell itself is the opener, or becomes the writer.
cat >writers.txt <<\EOF
{ for n in 1 2 3 4 5 6; do echo $n; sleep 0.001; done; } >"$0"
{ for n in 1 2 3 4 5 6; do /bin/echo $n; done; } >"$0" 2>&1
{ for n in 1 2 3 4 5 6; do echo $n; echo progress >&2; /bin/true >/dev/null; done; } >"$0"
{ seq 3 | cat; (seq 4 5 | cat | cat) & wait; echo 6; } >"$0"
exec 3>"$0"; for n in 1 2 3 4 5 6; do /bin/echo $n >&3; done
exec sh -c 'for n in 1 2 3 4 5 6; do echo $n; sleep 0.001; done' >"$0"
{ flock 9; seq 3; sleep 0.002; seq 4 6; } 9>>"$0" >"$0"
EOF

# These are only run to their end: they have SIGPIPE, threads, and helpers that are killed.
cat writers.txt - >healthy.txt <<\EOF
{ yes | head -n 0; seq 1000000 | head -n 6; } >"$0" 2>&1
{ sleep 30 & seq 6; kill -s KILL $!; wait; } >"$0"
{ sleep 30 & kill -s KILL $!; wait; seq 6; } >"$0"
sh -c 'seq 6; kill -s PIPE $$' >"$0"
sh -c 'seq 6; exit 143' >"$0"
exec "$PYTHON" -S -c 'import _thread as t, os, time; [t.start_new_thread(time.sleep, (30,)) for _ in range(4)]; os.write(1, b"1\n2\n3\n4\n5\n6\n"); os._exit(0)' >"$0"
EOF

cat >trials.py <<\EOF
import random, time
from writers import *
seed = int(args[0])
choose = random.Random(seed)
WHOLE = "1\n2\n3\n4\n5\n6\n"
file = File(zk)
def start(texts):
    with open(file.path, "w") as old:
        old.write("old\n")
    text = choose.choice(open(texts).read().splitlines())
    script = Script(choose.choice(SHELLS), f"exec 2>/dev/null; echo >&7; {text}", file.path)
    script.await_pause()
    return script
def read_elsewhere():
    with open(file.elsewhere) as opened:
        return opened.read()
EOF

trials () {
	cat trials.py - >trial.py &&
	for seed in ${TEST_SEEDS:-1 2 3 4 5 6 7 8 9 10}
	do
		with_lib zk run "$seed" <trial.py || return 1
	done
}

test_expect_success 'two mounts' - <<\EOT
	start_server &&
	mount_zkfs m1 &&
	mount_zkfs m2
EOT

test_expect_success 'in 1,000 kills of a writer or its group, another mount sees no partial value' - <<\EOT
	trials <<-\EOF
	kills = 0
	while kills < 100:
	    script = start("writers.txt")
	    version = file.stored()[1]
	    time.sleep(choose.uniform(0, 0.012))
	    number = choose.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM, signal.SIGUSR1])
	    choose.choice([os.kill, os.killpg])(script.process.pid, number)
	    seen = {read_elsewhere()}
	    script.end()
	    value, last_version = file.settled()
	    seen |= {value, read_elsewhere()}
	    assert seen <= {"old\n", WHOLE} and last_version - version <= (value == WHOLE), \
	        (seed, seen, last_version - version, number, script.what)
	    kills += value != WHOLE
	EOF
EOT

test_expect_success 'in 1,000 healthy runs, each value is stored when its script has ended' - <<\EOT
	trials <<-\EOF
	for _ in range(100):
	    script = start("healthy.txt")
	    script.process.wait(30)
	    expect(WHOLE, read_elsewhere(), (seed, script.what))
	    script.end()
	EOF
EOT

test_done
