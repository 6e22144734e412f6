#!/bin/sh
# Copies each new version of /zk/config/web to ./web.conf if your program "check FILE" accepts it,
# and then runs your program "reload" until that succeeds.
# It ignores an empty file, because a new file can be empty before its value arrives.
# If the file or its directory is removed, the machine keeps its version until the file returns.
# See zkfs-recipes(7).

exec zkrun watch --retry 5 /zk/config/web sh -c '
    cat /zk/config/web >web.new && test -s web.new || exit
    cmp -s web.new web.done && exit
    check web.new && rm -f web.done && mv web.new web.conf &&
    reload && cp web.conf web.done'
