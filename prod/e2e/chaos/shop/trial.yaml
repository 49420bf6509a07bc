# Serves a backup that was restored as /trial/rows, also that of a standby.
name: trial

services:
  db:
    image: ${IMAGE:?}
    command:
      - sh
      - -ec
      - |
        cd /var/lib/postgresql/data
        rm -f postmaster.pid
        # A plain crash recovery would not follow a failover's new timeline.
        [ ! -e standby.signal ] || mv standby.signal recovery.signal
        exec /usr/lib/postgresql/15/bin/postgres -D . -h '*' -k /tmp \
          -c synchronous_standby_names= -c restore_command=false \
          -c hot_standby=off
    user: postgres
    stop_signal: SIGINT
    volumes: [rows:/var/lib/postgresql]
    ports: ["5434:5432"]

volumes:
  rows:
