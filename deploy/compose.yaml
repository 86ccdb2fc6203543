# Three servers and an agent on one machine. Build the image first; see docs/operations/container-image.md.
# Authentication is off, so the API is published only to this machine.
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

x-server: &server
  <<: *node
  command: [agent, --server, --bootstrap-expect=3, --retry-join=server1, --retry-join=server2, --retry-join=server3,
            --cors-allowed-origins=self, --http-allowed-hosts=localhost]

# A node's name is its host name.
services:
  server1:
    <<: *server
    hostname: server1
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["server1:/dkron.data"]
  server2:
    <<: *server
    hostname: server2
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["server2:/dkron.data"]
  server3:
    <<: *server
    hostname: server3
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["server3:/dkron.data"]
  agent1:
    <<: *node
    hostname: agent1
    command: [agent, --retry-join=server1, --retry-join=server2, --retry-join=server3, --tag=kind=worker]
    volumes: ["agent1:/dkron.data"]

volumes:
  server1:
  server2:
  server3:
  agent1:
