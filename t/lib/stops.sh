# shellcheck shell=sh
# For the tests that stop commands and units. Include zkrun.sh first.

# It logs each SIGTERM, and ends when the file "done" appears.
script patient <<\END
trap 'echo TERM >>"$ME/terms"' TERM
echo $$ >"$ME/command"
until test -e "$ME/done"; do sleep 0.05 & wait; done
: >"$ME/saved"
END

# gets_term NAME
gets_term () {
	wait_for 20 "test -s $1/terms"
}

# saves NAME: the program "patient" has had one SIGTERM, and can still finish.
saves () {
	: >"$1/done" && wait_for 20 "test -e $1/saved" && test_equal TERM "$(cat "$1/terms")"
}

# passes MILLISECONDS: that much time, in which nothing must happen.
passes () {
	passes_end=$(($(now_ms) + $1)) && wait_for 60 "test \$(now_ms) -gt $passes_end"
}

# stop_unit PID...: a process named systemd signals zkrun, its helpers and these, and then stays.
stop_unit () {
	cp /bin/sh bin/systemd && passes 200 &&
	bin/systemd -c 'kill "$@" && timeout 20 sh -c "until test -s a/terms; do sleep 0.01; done" &&
		sleep 0.7 && :' sh "$(cat a/pid)" $(pgrep -P "$(cat a/pid)") "$@"
}

cgroups=$(findmnt -nt cgroup2 -o TARGET | head -n 1)
prereq_CGROUP () { test -w "$cgroups" || { echo "no writable cgroup2"; return 1; }; }
