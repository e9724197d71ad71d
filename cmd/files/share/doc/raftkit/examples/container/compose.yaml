# compose.yaml - three members with certificates; see raftkit-containers(7)
#
#   podman-compose run --rm --no-deps setup raftkit-volumes new    # only once
#   podman-compose up -d
#   podman-compose run --rm --no-deps client raft-status
#
# `down' keeps the log; `down -v' deletes it.

name: raftkit

x-hardened: &hardened
  image: localhost/raftkit
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-member: &member
  <<: *hardened
  restart: unless-stopped
  # Add other options of raft-node here.
  command: [raftkit-serve, "--listen=0.0.0.0:7400", --require-tls, --socket-dir=no]
  # For the member, its health check, and commands that you run with `exec'.
  environment:
    RAFT_TLS: /var/lib/raftkit/tls
    RAFT_ENDPOINTS: localhost:7400
  healthcheck:
    test: [CMD, raftkit-health]
    interval: 10s
    timeout: 10s
    start_period: 30s

services:
  raft1:
    <<: *member
    volumes: ["raft1:/var/lib/raftkit"]
  raft2:
    <<: *member
    volumes: ["raft2:/var/lib/raftkit"]
  raft3:
    <<: *member
    volumes: ["raft3:/var/lib/raftkit"]

  # Your application needs only this volume, and the user 7400. It renews the
  # certificate there.
  client:
    <<: *hardened
    profiles: [tools]
    volumes: ["client:/etc/raftkit"]

  # It has no command of its own, so `up' never creates a cluster.
  setup:
    <<: *hardened
    profiles: [tools]
    volumes:
      - raft1:/volumes/raft1
      - raft2:/volumes/raft2
      - raft3:/volumes/raft3
      - authority:/volumes/authority
      - client:/volumes/client

volumes:
  raft1:
  raft2:
  raft3:
  authority:
  client:
