#!/bin/sh
# Runs your program "handle FILE" for each job in /zk/jobs, on one of the machines.
# A job returns to the queue if its handler or its machine fails, once that handler has ended.
# After three attempts, it goes to /zk/failed.
# See zkfs-recipes(7).

mine=/zk/taken/$(hostname)
export mine attempt='
    mv "$1" "$2" 2>/dev/null || exit    # another worker was faster
    handle "$2" </dev/null && rm "$2" || sleep 5'
mkdir -p "$mine" /zk/failed && touch "$mine.lock" || exit
exec zkrun watch --retry 5 /zk/jobs sh -c '
    for job in /zk/taken/*/*; do        # abandoned, unless its directory is locked
        lock=${job%/*}.lock
        case $job in *+++) to=/zk/failed/ ;; *) to=/zk/jobs/ ;; esac
        test -e "$lock" && zkrun lock -n "$lock" mv "$job" $to 2>/dev/null
    done
    for job in /zk/jobs/*; do           # each attempt adds a + to the name
        test -e "$job" &&
        zkrun lock "$mine.lock" sh -c "$attempt" sh "$job" "$mine/${job##*/}+"
    done
    test -z "$(find /zk/jobs /zk/taken -name "entry-*")"    # or else retry'
