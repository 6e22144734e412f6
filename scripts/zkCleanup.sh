#!/bin/sh
# zkCleanup.sh: succeeds and does nothing, so that cron jobs written for Apache's script of this name
# keep working. zkfsd removes its old log segments and snapshots by itself. Apache's files in
# version-2 stay, because they are the way back to Apache's server. It prints nothing for cron to mail.

test ! -t 1 || echo "Nothing to do: zkfsd removes its old logs and snapshots by itself."
