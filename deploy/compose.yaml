# A secured cluster of three servers and an agent on one machine. Build the image first; see
# docs/operations/container-image.md.
name: dkron

x-node: &node
  image: ${DKRON_IMAGE:-dkron}
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Longer than drain-timeout, so that running jobs can finish.
  stop_grace_period: 45s
  command: [agent, --retry-join=server1, --retry-join=server2, --retry-join=server3]
  depends_on:
    init: {condition: service_completed_successfully}

# `dkron init` keeps the configuration, the recovery kit and the management token in the home directory.
x-home: &home
  HOME: /dkron.setup/home

x-joining-server: &joining-server
  DKRON_JOIN_TOKEN_FILE: /dkron.setup/server/token
  # The settings that `dkron init` gives the first server.
  DKRON_EXECUTORS_ALLOW: http
  DKRON_AUDIT_FILE: /dkron.data/audit.log
  DKRON_SNAPSHOT_INTERVAL: 1h

# A node's name is its host name.
services:
  init:
    <<: *node
    restart: "no"
    depends_on: {}
    entrypoint: [/bin/sh, -ec]
    command: ["test -e ~/.dkron/dkron.yml || dkron init --no-start --node-name=server1 --data-dir=/dkron.data"]
    environment: *home
    volumes: ["server1:/dkron.data", "home:/dkron.setup/home"]
  server1:
    <<: *node
    hostname: server1
    environment: *home
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["server1:/dkron.data", "home:/dkron.setup/home"]
  # A new node waits for its token's file. Each role has its own volume, so jobs cannot read the servers' token.
  tokens:
    <<: *node
    restart: "no"
    stop_grace_period: 1s
    network_mode: service:server1
    entrypoint: [/bin/sh, -ec]
    command:
      - |
        umask 077
        cd /dkron.setup
        create() {
          until dkron join-token create --ttl=10m --address=server1:6868 "$$@"; do sleep 1; done
        }
        create --server --uses=2 >server/token
        create --agent --tag=kind=worker >agent/token
    environment: *home
    volumes: ["home:/dkron.setup/home:ro", "server-token:/dkron.setup/server", "agent-token:/dkron.setup/agent"]
  server2:
    <<: *node
    hostname: server2
    environment: *joining-server
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["server2:/dkron.data", "server-token:/dkron.setup/server:ro"]
  server3:
    <<: *node
    hostname: server3
    environment: *joining-server
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["server3:/dkron.data", "server-token:/dkron.setup/server:ro"]
  agent1:
    <<: *node
    hostname: agent1
    environment:
      DKRON_JOIN_TOKEN_FILE: /dkron.setup/agent/token
    volumes: ["agent1:/dkron.data", "agent-token:/dkron.setup/agent:ro"]

volumes:
  server1:
  server2:
  server3:
  agent1:
  home:
  server-token:
  agent-token:
