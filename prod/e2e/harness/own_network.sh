#!/bin/bash
# Runs a command in a network namespace of its own, which has only a loopback
# interface, so that tests can use the same ports at the same time. Where the
# system permits no namespace, the commands take turns instead.
#
# The command does not see the settings of an installed Quorate or Mesos, from
# which `mesos` would take its servers and its login.
#
# usage: own_network.sh COMMAND [ARGUMENT...]
#        own_network.sh --probe     succeeds if namespaces are permitted
set -euo pipefail

shopt -s nullglob
installed=(/etc/{,default/}{mesos,marathon,chronos}*)

hide_installed() {
  for path in "${installed[@]}"; do
    if [ -d "$path" ]; then
      mount -n -t tmpfs -o mode=755 none "$path"
    elif [ -f "$path" ]; then
      mount -n --bind /dev/null "$path"
    fi
  done
}

if [ "$1" = --hide ]; then
  hide_installed
  exec "${@:2}"
elif [ "$1" = --inside ]; then
  hide_installed
  ip link set lo up
  # Programs listen on the address of the host's name by default.
  for address in $2; do ip address add "$address/32" dev lo; done
  shift 2
  [ "$(id -u)" = 0 ] || set -- setpriv --inh-caps=-all --ambient-caps=-all "$@"
  exec "$@"
fi

unshare=(unshare --net)
[ ${#installed[@]} = 0 ] || unshare+=(--mount)
[ "$(id -u)" = 0 ] || unshare+=(--map-current-user --keep-caps)
if reason=$("${unshare[@]}" ip link set lo up 2>&1); then
  [ "$1" != --probe ] || exit 0
  addresses=$({ getent ahostsv4 "$HOSTNAME" || true; } |
    awk '$1 !~ /^127[.]/ { print $1 }' | sort -u)
  exec "${unshare[@]}" "$0" --inside "$addresses" "$@"
fi
[ "$1" != --probe ] || exit 1
if [ ${#installed[@]} != 0 ]; then
  if ! unshare --mount true; then
    echo "Without a namespace, this test could use the cluster of ${installed[0]}." \
      "Run it as root with CAP_SYS_ADMIN, or on a machine without those settings." >&2
    exit 1
  fi
  set -- unshare --mount "$0" --hide "$@"
fi
echo "No network namespace ($reason); waiting for the other tests." >&2
exec flock --close "/tmp/quorate-process-tests-$(id -u).lock" "$@"
