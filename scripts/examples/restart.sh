#!/bin/sh
# Runs your program "restart" on one machine at a time, and waits until "healthy" succeeds.
# The lock file names the machine that is down, so that no other follows one that has crashed.
# The script uses flock and not zkrun, because a restart must not be interrupted.
# See zkfs-recipes(7).

me=$(hostname)
exec 9>>/zk/app/restart
flock 9 || exit
last=$(cat /zk/app/restart) || exit
if test "${last:-$me}" != "$me"; then
    echo "$last has not come back" >&2
    exit 1
fi
test -n "$last" || echo "$me" >&9         # a lost lock cannot write
sync -d /zk/app/restart && flock -n 9 || exit
restart 9>&-
until healthy; do sleep 1; done
: >/zk/app/restart && sync -d /zk/app/restart
