# Serves a backup that was restored as /trial/rows, also that of a standby.
#
#   mesos deploy postgres/trial.yaml --env-file=.env
#   mesos exec trial/db psql

name: trial

services:
  db:
    image: ${POSTGRES_IMAGE:?make the image with image.sh}
    command:
      - sh
      - -ec
      - |
        cd /var/lib/postgresql/data
        rm -f postmaster.pid
        # A plain crash recovery would not follow a failover's new timeline.
        [ ! -e standby.signal ] || mv standby.signal recovery.signal
        exec postgres -D . -h '*' -k /tmp \
          -c synchronous_standby_names= -c restore_command=false \
          -c hot_standby=off
    user: postgres
    stop_signal: SIGINT
    volumes: [rows:/var/lib/postgresql]
    environment: {PGHOST: /tmp, PATH: "/usr/lib/postgresql/15/bin:/usr/bin:/bin"}

volumes:
  rows:
