#!/bin/sh
# Saves all znodes of /zk except ephemeral ones in ./zk.tgz, which only its owner can read.
# The archive has no ACLs. With zkfsd's history it is a snapshot. A failed run keeps the previous one.
# Other files can have the sticky bit too, so the script asks for the owning session.
# See zkfs-recipes(7).

archive=$(realpath zk.tgz) && new=$(mktemp "$archive.XXXXXX") || exit
trap 'rm -f "$new"' EXIT
cd /zk && test -e .zkfs/status && sync . && getfattr --version >/dev/null || exit
past=.zkfs/at/$(sed -n 's/^zxid //p' .zkfs/status)
test ! -d "$past" || cd "$past" || exit
find . -type f -perm -1000 -exec sh -c '
    getfattr --absolute-names --only-values \
        -n user.zk.ephemeralOwner "$1" | grep -q "[1-9a-f]"
    ' sh {} \; -printf './%P\n' |
tar --anchored --no-wildcards -X - --exclude ./zookeeper -czf "$new" .
# Status 1 means that the tree has changed meanwhile.
test $? -le 1 && sync "$new" && mv "$new" "$archive"
