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
        rm -f standby.signal postmaster.pid
        exec /usr/lib/postgresql/15/bin/postgres -D . -h '*' -k /tmp \
          -c synchronous_standby_names=
    user: postgres
    stop_signal: SIGINT
    volumes: [rows:/var/lib/postgresql]
    ports: ["5434:5432"]

volumes:
  rows:
