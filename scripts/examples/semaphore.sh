#!/bin/sh
# Runs your program "restart" on two machines at a time, and waits until "healthy" succeeds.
# A failed restart or an unhealthy service keeps its place. --keep leaves the new daemon running.
# See zkfs-recipes(7).

exec zkrun lock --holders 2 --keep /zk/app/slot sh -c '
    until restart; do sleep 5; done
    until healthy; do sleep 1; done'
