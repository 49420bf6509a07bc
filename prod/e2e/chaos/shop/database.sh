#!/bin/sh
set -e
export PATH="/usr/lib/postgresql/15/bin:$PATH" PGDATA=/var/lib/postgresql/data
if [ ! -d "$PGDATA" ]; then
  initdb --data-checksums
  echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
fi
exec postgres -h '*' -k /tmp
