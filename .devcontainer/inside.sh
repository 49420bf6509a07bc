#!/bin/bash
# What enter.sh runs in the build container, as root.
#
# usage: inside.sh serve [PORT...]    the container's first process
#        inside.sh run COMMAND...     runs it as the owner of the checkout
#        inside.sh is-idle            succeeds if no command or cluster runs
set -euo pipefail

# A cluster listens on the loopback address, which published ports do not reach.
serve() {
  local port address
  read -r address _ < <(hostname -I)
  for port in "$@"; do
    socat "TCP4-LISTEN:$port,bind=$address,fork,reuseaddr" "TCP4:127.0.0.1:$port" &
  done
  trap exit TERM
  # As the first process, bash also reaps orphans.
  sleep infinity &
  wait $!
}

# With an engine that runs without root, the owner appears here as root.
run() {
  local uid gid home
  read -r uid gid < <(stat -c '%u %g' /quorate)
  getent group "$gid" >/dev/null || groupadd --gid="$gid" builder
  getent passwd "$uid" >/dev/null ||
    useradd --uid="$uid" --gid="$gid" --no-log-init --create-home builder
  home=$(getent passwd "$uid" | cut -d: -f6)
  if [ ! -L "$home/.cache" ]; then
    rm -rf "$home/.cache"
    ln -s /cache "$home/.cache"
    chown "$uid:$gid" /cache
  fi
  HOME=$home USER=$(id -nu "$uid") \
    setpriv --reuid="$uid" --regid="$gid" --init-groups "$@"
}

case $1 in
  serve | run) "$@" ;;
  is-idle) ! pgrep -f 'inside[.]sh run |^/quorate/[.]local/bin/' >/dev/null ;;
  *)
    echo "inside.sh: no command named $1" >&2
    exit 2
    ;;
esac
