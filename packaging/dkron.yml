# Configuration of this node. `dkron agent --help` lists the settings. To apply changes to tags, the log level or
# notifications, or to load renewed certificates, run `systemctl reload dkron`. Most other changes need a restart.

data-dir: /var/lib/dkron

# Shell jobs start in this directory, and have it as their home. Keep it apart from the data and the credentials.
job-dir: /var/lib/dkron-jobs

# A server stores the cluster state and serves the API. Set this to false for an agent, which only runs jobs.
server: true

# Number of servers to wait for before bootstrapping a new cluster. Use the same value on every server.
# With 1, this server bootstraps a single-server cluster and cannot join another cluster later.
# For a cluster of several servers, set 3 or 5 before the first start.
bootstrap-expect: 1

# Addresses of nodes to join. The list can include this node, so you can use the same list on every node.
# retry-join:
#   - 10.0.0.1
#   - 10.0.0.2
#   - 10.0.0.3

# Only this machine can reach the node. For a cluster, remove these two lines or set both to this machine's address.
bind-addr: 127.0.0.1:8946
advertise-addr: 127.0.0.1:8946

# Only this machine can reach the API and the web UI.
http-addr: 127.0.0.1:8080

# Whoever can call a node can run commands as its user, so the service does not start without authentication.
# `dkron init` sets it up. To do so yourself, require tokens, and create the first one with `dkron acl bootstrap`.
# A node that other machines can reach also needs TLS (see `dkron tls --help`) and a gossip encryption key.
# acl-enabled: true
# Or, if you trust everyone who can reach the node, start it without authentication:
# allow-insecure-cluster: true

# Gossip encryption key. Generate it with `dkron keygen`, and use the same key on every node.
# encrypt: ""

# Jobs use tags to choose their nodes.
# tags:
#   kind: worker

# How long a stopping node waits for its running jobs. It accepts no new runs during that time.
# Shell jobs keep running while the node restarts, so a value such as 1s makes restarts fast without interrupting them.
# drain-timeout: 30s
