# Three servers on one machine, to try zkfs out:
#
#     docker compose -f scripts/container/compose.yaml up -d
#     zkfs 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183 /zk
#
# Their status pages are at http://localhost:8081/ to 8083.
name: zkfs

x-server: &server
  image: zkfs
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 1m
  # Without a limit, each server budgets for all the memory of the machine. The tree may take
  # seven eighths of the limit, less 48 MiB: 1g holds 750,000 znodes of 1 KB.
  # mem_limit: 1g

x-environment: &environment
  # Clients need no login, so the ports below are published on the loopback address only.
  ALLOW_ANONYMOUS_LOGIN: "yes"
  ZOO_SERVERS: >-
    server.1=zk1:2888:3888;2181
    server.2=zk2:2888:3888;2181
    server.3=zk3:2888:3888;2181

services:
  zk1:
    <<: *server
    build:
      context: ../..
      dockerfile: scripts/container/Containerfile
    hostname: zk1
    environment:
      <<: *environment
      ZOO_MY_ID: 1
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:8081:8080"]
    volumes: ["data1:/data", "log1:/datalog"]
  zk2:
    <<: *server
    hostname: zk2
    environment:
      <<: *environment
      ZOO_MY_ID: 2
    ports: ["127.0.0.1:2182:2181", "127.0.0.1:8082:8080"]
    volumes: ["data2:/data", "log2:/datalog"]
  zk3:
    <<: *server
    hostname: zk3
    environment:
      <<: *environment
      ZOO_MY_ID: 3
    ports: ["127.0.0.1:2183:2181", "127.0.0.1:8083:8080"]
    volumes: ["data3:/data", "log3:/datalog"]

volumes:
  data1:
  data2:
  data3:
  log1:
  log2:
  log3:
