"""web-servers.py restart|upstream

Runs scripts of zkfs-recipes(7), with their own pauses, on three hosts whose service is haproxy.
Each haproxy answers with its host name and the version of its configuration.
"""
import os
import signal
import subprocess
import sys
from pathlib import Path

from cluster import Cluster, read, wait_for
from recipes import PRELUDE, Service, read_recipes, write

HAPROXY_CFG = """global
    maxconn 100
defaults
    mode http
    timeout client 5s
frontend web
    bind :8080
    http-request return status 200 content-type text/plain string "{} {}" """
NGINX_CONF = """events {}
http {
    upstream web { include web.servers; }
    server { listen 80; location / { proxy_pass http://web; proxy_next_upstream off; } }
}"""
PROGRAMS = {
    "semaphore/restart": """: >"$JUDGE/down.$HOST"
        set -- "$JUDGE"/down.*
        test $# -le 2 || violated "three machines down"
        haproxy -D -f ../haproxy.cfg -p ../haproxy.pid -sf $(cat ../haproxy.pid 2>/dev/null)""",
    "semaphore/healthy": """test -e "$JUDGE/go" &&
        curl -s --noproxy '*' 127.0.0.1:8080 | grep -qx "$HOST $(cat "$JUDGE/go")" &&
        rm "$JUDGE/down.$HOST" """,
    "register/healthy": "curl -sf --noproxy '*' -o /dev/null 127.0.0.1:8080",
}
RECIPES = read_recipes()


def answer(host, port=8080):
    command = ["curl", "-sf", "--noproxy", "*", "-m", "5", f"{host.address}:{port}"]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout


def restart_all(hosts, version):
    for host in hosts:
        write(host.home / "haproxy.cfg", HAPROXY_CFG.format(host.name, version))
    services = [Service(host, "semaphore", RECIPES["semaphore"]) for host in hosts]
    first_tries = [service.process for service in services]
    wait_for("two new proxies", lambda: sum(version in answer(host) for host in hosts) == 2)
    last, = (host for host in hosts if not Path(f"down.{host.name}").exists())
    wait_for("a waiting host", lambda: "waiting" in read(last.zk / ".zkfs/locks"))
    write("go", version)
    for service in services:
        service.finish()
    os.remove("go")
    assert [process.returncode for process in first_tries] == [0, 0, 0]
    for host in hosts:
        assert answer(host) == f"{host.name} {version}", f"{host.name} is down"


def restart(cluster):
    for version in "v2", "v3":
        restart_all(cluster.clients, version)


def stop_haproxy(host):
    os.kill(int(read(host.home / "haproxy.pid")), signal.SIGTERM)


def upstream(cluster):
    hosts, front = cluster.clients, cluster.add_client()
    etc = front.home / "etc/nginx"
    write(etc / "nginx.conf", NGINX_CONF)
    write("hosts", "\n".join(f"{host.address} {host.name}" for host in hosts))
    # This mount namespace is private, so nginx can use its default paths.
    subprocess.run(["sh", "-ec", f"""mount -n --bind hosts /etc/hosts
        mount -n --bind {etc} /etc/nginx
        for dir in /run /var/lib/nginx /var/log/nginx; do mount -n -t tmpfs none $dir; done"""],
                   check=True)

    def lines(hosts):
        return "\n".join(f"server {host.name}:8080;" for host in hosts)

    def serves(hosts):
        wait_for(f"{len(hosts)} servers", lambda: read(etc / "web.done") == lines(hosts))
        wait_for("their answers",
                 lambda: {answer(front, 80) for _ in range(6)} == {f"{h.name} v1" for h in hosts})

    def keeps(hosts, count_runs):
        count = count_runs()
        wait_for("two failed runs", lambda: count_runs() >= count + 2)
        assert read(etc / "web.servers") == lines(hosts)

    log = f"{Path.cwd()}-{front.name}-scripts.log"
    write(front.zk / "web/injection", "host1:8080; } server { listen 81; return 200 owned; #:1")
    for host in hosts:
        Service(host, "register", RECIPES["register"])
    Service(front, "upstream", RECIPES["upstream"].replace("zkrun watch", "zkrun watch -v"))
    wait_for("a reload without nginx", lambda: "nginx.pid" in read(log))
    assert front.start("nginx", ["nginx"]).wait() == 0
    serves(hosts)

    write(front.zk / "web/typo", "host1:99999")
    keeps(hosts, lambda: read(log).count("invalid port"))
    os.remove(front.zk / "web/typo")
    stop_haproxy(hosts[0])
    serves(hosts[1:])

    stop_haproxy(hosts[1])
    serves(hosts[2:])
    stop_haproxy(hosts[2])
    wait_for("an empty registry", lambda: os.listdir(front.zk / "web") == ["injection"])
    keeps(hosts[2:], lambda: read(log).count("status 1"))


def main(story):
    for name, text in PROGRAMS.items():
        write("bin/" + name, PRELUDE + text)
    cluster = Cluster(has_nodes=True)
    Service(cluster.clients[0], "setup", RECIPES["setup"]).finish()
    wait_for("the directories", lambda: all((h.zk / "web").exists() for h in cluster.clients))
    restart_all(cluster.clients, "v1")
    {"restart": restart, "upstream": upstream}[story](cluster)


main(*sys.argv[1:])
