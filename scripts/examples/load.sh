#!/bin/sh
# Restores ./zk.tgz, the archive of save.sh, to /zk. For secrets, the mount needs a login.
# The modes of directories are set before any file is written.
# See zkfs-recipes(7).

archive=$(realpath zk.tgz)
cd /zk && test -e .zkfs/status &&
tar -tzf "$archive" | grep '/$' |
    tar --no-recursion -xpzf "$archive" -T - &&
tar --quoting-style=literal -tzf "$archive" | grep '/$' |
    xargs -d '\n' chmod u+w &&
tar --overwrite -xpzf "$archive"
