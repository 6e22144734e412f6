#!/bin/sh
# Lists this machine in /zk/web while your program "healthy" succeeds.
# The suffix __party__ makes it a member of kazoo's Party; see register.py.
# See zkfs-recipes(7).

me=$(hostname)
while :; do
    healthy && zkrun register "/zk/web/${me}__party__" "$me:8080" \
        sh -c "while kill -0 $$ && healthy; do sleep 1; done"
    sleep 1
done
