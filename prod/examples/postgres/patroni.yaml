# compose.yaml adds each member's name, its addresses and the passwords.
scope: postgres

# Do not change this to `etcd3` with Debian 12's Patroni (3.0.2). There, a primary
# that returns from a partition overwrites the leader key without comparing it,
# and its successor's commits are rewound.
etcd:
  hosts: etcd-1:2379,etcd-2:2379,etcd-3:2379

restapi:
  listen: 0.0.0.0:8008

watchdog:
  mode: "off"

# This section is read once. Afterwards, use 'patronictl edit-config'.
bootstrap:
  initdb: [data-checksums, encoding: UTF8, locale: C.UTF-8]
  dcs:
    # A lost primary is replaced after `ttl` seconds, which must be at least
    # loop_wait + 2 * retry_timeout.
    ttl: 15
    loop_wait: 1
    retry_timeout: 6
    # Every commit waits for one standby, and only that one may take over.
    synchronous_mode: true
    synchronous_mode_strict: true
    # That rule suffices. A limit would leave no candidate after a restore is
    # undone, since etcd then remembers a position of the restored database.
    maximum_lag_on_failover: 1000000000000000000
    # Without etcd, the primary stays for as long as it reaches all standbys.
    failsafe_mode: true
    postgresql:
      use_pg_rewind: true
      # After a failover, commits would wait until the standbys have new slots.
      use_slots: false
      parameters:
        # A standby that has missed more than this needs 'mesos replace'.
        wal_keep_size: 1GB

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data
  pgpass: /tmp/pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  basebackup: {checkpoint: fast}
  # A former primary that cannot be rewound copies the new one.
  remove_data_directory_on_rewind_failure: true
  pg_hba:
    - local all all trust
    - local replication all trust
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256
  parameters:
    unix_socket_directories: /tmp
    # Commits wait until a lost standby is noticed, or a new one has connected.
    wal_sender_timeout: 10s
    wal_receiver_timeout: 10s
    wal_retrieve_retry_interval: 200ms
    # The locks of a client whose host is lost are released after 30 s.
    tcp_keepalives_idle: 15
    tcp_keepalives_interval: 5
    tcp_keepalives_count: 3
