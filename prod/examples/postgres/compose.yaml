# PostgreSQL on three hosts. It survives the loss of any one of them with every
# committed transaction. docs/using/databases.md describes it.
#
#   include: [postgres/compose.yaml]
#
# Set POSTGRES_IMAGE, which image.sh makes, and POSTGRES_PASSWORD. The services
# on the default network then reach the primary as postgres:5432.

services:
  postgres:
    image: ${POSTGRES_IMAGE:?make the image with image.sh}
    command:
      - sh
      - -ec
      - |
        shared='wal_(level|keep_size|log_hints)|hot_standby|track_commit_timestamp'
        shared="$$shared|max_(connections|locks_per_transaction|worker_processes"
        shared="$$shared|prepared_transactions|replication_slots|wal_senders)"
        if sed -n '/^postgresql:/,/^[a-z]/p' /etc/patroni.yaml |
          grep -E "^ +($$shared):" >&2; then
          echo "Patroni ignores that in postgresql.parameters; remove it there," \
            "and run 'patronictl edit-config --pg NAME=VALUE' in a replica" >&2
          exit 1
        fi
        password=$$(cat /run/secrets/postgres_password)
        export PATRONI_SUPERUSER_PASSWORD="$$password"
        export PATRONI_REPLICATION_PASSWORD="$$password"
        export PATRONI_RESTAPI_USERNAME=postgres
        export PATRONI_RESTAPI_PASSWORD="$$password"
        # patronictl needs the password in 'mesos exec' too.
        { cat /etc/patroni.yaml
          printf 'ctl:\n  auth: |-\n    postgres:%s\n' "$$password"
        } > $$PATRONICTL_CONFIG_FILE
        # After 'mesos volume restore', etcd must forget who may be the primary.
        if [ -e /var/lib/postgresql/.restored ]; then
          v2="env ETCDCTL_API=2 etcdctl --endpoints"
          v2="$$v2 http://etcd-1:2379,http://etcd-2:2379,http://etcd-3:2379"
          until $$v2 set /service/postgres/restored 1 &&
            $$v2 rm --recursive /service/postgres; do sleep 1; done
          rm /var/lib/postgresql/.restored
        fi
        # A primary with less than 64 MiB of free disk hands over.
        while sleep 5; do
          [ $$(df --output=avail /var/lib/postgresql | tail -n 1) -ge 65536 ] ||
            patronictl switchover --force --leader $$PATRONI_NAME || sleep 25
        done &
        python3 /await_peers.py /var/lib/postgresql/data \
          $$PATRONI_NAME:8008 postgres-1:8008 postgres-2:8008 postgres-3:8008
        exec patroni /etc/patroni.yaml
    user: postgres
    init: true
    environment:
      PATH: /usr/lib/postgresql/15/bin:/usr/bin:/bin
      PGHOST: /tmp
      PATRONI_NAME: postgres-{{.Task.Slot}}
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: postgres-{{.Task.Slot}}:5432
      PATRONI_RESTAPI_CONNECT_ADDRESS: postgres-{{.Task.Slot}}:8008
      PATRONICTL_CONFIG_FILE: /dev/shm/patronictl.yaml
    volumes:
      - postgres:/var/lib/postgresql
      - ./patroni.yaml:/etc/patroni.yaml:ro
      - ./await_peers.py:/await_peers.py:ro
    secrets: [postgres_password]
    networks: [default, etcd]
    depends_on:
      etcd: {condition: service_healthy}
    shm_size: 256m
    stop_grace_period: 2m
    # A primary takes no writes during its last checkpoint, which this shortens.
    pre_stop:
      - command: psql -c checkpoint
    deploy:
      replicas: 3
      resources:
        reservations: {memory: 256m}
    x-primary: {port: 8008, path: /primary}
    # A standby is healthy when it could take over: it follows the primary, and
    # is less than 16 MiB behind.
    healthcheck:
      test: >-
        test "$$(psql -Atc "select not pg_is_in_recovery() or exists (
        select from pg_stat_wal_receiver where status = 'streaming' and
        latest_end_lsn - pg_last_wal_replay_lsn() < 2 ^ 24)")" = t
      interval: 3s
      start_period: 2m

  # Patroni elects the primary here. etcd has no password, so only postgres
  # shares its network.
  etcd:
    image: ${POSTGRES_IMAGE:?make the image with image.sh}
    command: python3 /start_etcd.py etcd-1 etcd-2 etcd-3
    user: etcd
    init: true
    environment:
      ETCD_NAME: etcd-{{.Task.Slot}}
      ETCD_DATA_DIR: /var/lib/etcd/data
      ETCD_ENABLE_V2: "true"  # patroni.yaml says why.
      # A member that returns from a partition does not depose the leader.
      ETCD_PRE_VOTE: "true"
    volumes:
      - etcd:/var/lib/etcd
      - ./start_etcd.py:/start_etcd.py:ro
    networks: [etcd]
    # While etcd shuts down in order, it answers with an error that makes Patroni
    # demote the primary. After a broken connection, Patroni asks another member.
    stop_signal: SIGKILL
    # This saves an election. It fails without harm in a member that follows.
    pre_stop:
      - command: >-
          sh -c 'etcdctl move-leader
          $$(etcdctl member list | grep -vm 1 $$ETCD_NAME | cut -d , -f 1)'
    deploy:
      replicas: 3
    # This also tells a backup that the members are copies of each other.
    x-primary: {port: 2379, path: /v2/stats/leader}
    healthcheck:
      test: [CMD, etcdctl, endpoint, health]
      interval: 5s
      start_period: 2m

networks:
  etcd:

volumes:
  postgres:
    name: "{{.Service.Name}}-{{.Task.Slot}}"
  etcd:
    name: "{{.Service.Name}}-{{.Task.Slot}}"

secrets:
  postgres_password:
    environment: POSTGRES_PASSWORD
