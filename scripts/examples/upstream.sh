#!/bin/sh
# Keeps /etc/nginx/web.servers equal to the services in /zk/web, and reloads nginx.
# Start it before nginx, and use the file as: upstream web { include web.servers; }
# It skips values other than HOST:PORT, so that no machine can inject directives.
# The old list stays while the new one is empty, unreadable or rejected. nginx rejects the whole
# list if one host is unknown.
# See zkfs-recipes(7).

cd /etc/nginx || exit
test -e web.servers || echo 'server 127.0.0.1:1 down;' | tee web.done >web.servers
echo 'events {} http { upstream web { include web.new; } }' >web.test
exec zkrun watch --settle 3 --retry 5 /zk/web sh -ec '
    list=$(grep -rahxE "[[:alnum:]._-]+:[0-9]+" /zk/web)
    printf "server %s;\n" $list | sort -u >web.new
    cmp -s web.new web.done && exit
    nginx -qt -c "$PWD/web.test"
    rm -f web.done; mv web.new web.servers; nginx -s reload; cp web.servers web.done'
