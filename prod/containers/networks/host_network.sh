#!/bin/sh
# Carries out the actions of io/host_network.h. The agent writes this script into
# its runtime directory, where the state of the actions is kept as well.
#
# usage: host_network.sh ACTION [ARGUMENT...]
set -eu
PATH=$PATH:/usr/sbin:/sbin
umask 077
cd "${0%/*}"
state=$PWD

fail() {
  echo "$*" >&2
  exit 1
}

need() {
  command -v "$1" >/dev/null || fail "$1 is missing; install the package $2"
}

load_settings() {
  read -r table device port mac gateway source wireguard resolver <settings
}

# A daemon holds a lock on its pid file, so a reused pid is never signalled.
runs() { ! flock -n "$state/$1.pid" true; }

start() {
  name=$state/$1
  shift
  # shellcheck disable=SC2016
  { flock -w 5 9 && env -i PATH="$PATH" setsid -f \
    sh -c 'echo $$ >"$0.pid"; exec "$@"' "$name" "$@"; } \
    9>>"$name.pid" </dev/null >"$name.log" 2>&1
}

stop() {
  runs "$1" || return 0
  kill "$(cat "$state/$1.pid")"
  flock -w 20 "$state/$1.pid" true
}

# Waits until a command shows that the daemon $1 is ready.
await() {
  daemon=$1
  shift
  for _ in $(seq 400); do
    if "$@" >/dev/null 2>&1; then return; fi
    runs "$daemon" || break
    sleep 0.05
  done
  stop "$daemon"
  fail "$daemon did not start: $(tail -n 3 "$state/$daemon.log")"
}

has_link() { ip link show dev "$1" >/dev/null 2>&1; }

remove() {
  [ -e settings ] || return 0
  load_settings
  stop unbound
  stop wireguard-go
  if [ "$wireguard" != none ] && has_link "$wireguard"; then
    ip link delete "$wireguard"
  fi
  if has_link "$device"; then
    ip address flush dev "$device" to "$gateway/32"
    # Another agent of this machine may still use the device.
    [ -n "$(ip -4 address show dev "$device")" ] || ip link delete "$device"
  fi
  nft "add table ip $table; delete table ip $table"
  stop guard
  rm -rf "$resolver" settings
}

wireguard_up() {
  need wg wireguard-tools
  if ! has_link "$wireguard" &&
    ! ip link add "$wireguard" type wireguard 2>/dev/null; then
    need wireguard-go wireguard-go
    start wireguard-go wireguard-go -f "$wireguard"
    await wireguard-go wg show "$wireguard"
  fi
  [ -s key ] || wg genkey >key
  ip address replace "$source/32" dev "$wireguard"
  ip link set "$wireguard" mtu $((mtu + 50)) up
  wg set "$wireguard" listen-port $((port + 1)) private-key key
  wg pubkey <key
}

up() {
  range=$1 mtu=$2
  shift 2
  # AppArmor lets Debian's Unbound use only this directory.
  directory=$state/resolver
  if grep -qs '^unbound ' /sys/kernel/security/apparmor/profiles; then
    directory=/var/lib/unbound/$1
  fi
  if [ ! -e settings ] || [ "$(cat settings)" != "$* $directory" ]; then
    remove
    ! ip -o -4 address show to "$5/32" | grep -q ' quorate' ||
      fail "another agent of this machine has the address $5; run the" \
        "cluster-network/remove.sh in its --runtime_dir, or reboot"
    # shellcheck disable=SC2016
    echo 'exec sh "$(dirname "$0")/host_network.sh" remove' >remove.sh
    echo "$* $directory" >settings
  fi
  load_settings
  if ! runs guard; then
    [ -p guard.fifo ] || mkfifo guard.fifo
    # shellcheck disable=SC2016
    start guard sh -c 'exec <>guard.fifo; echo "$0" >&0; exec nft -i' "$(cat)"
    await guard nft list table ip "${table}_guard"
  fi
  [ "$wireguard" = none ] || wireguard_up
  # systemd replaces a MAC address that is not given at the creation.
  has_link "$device" || ip link add "$device" address "$mac" type vxlan id 1 \
    local "$source" dstport "$port" nolearning gbp || has_link "$device"
  ip link set "$device" mtu "$mtu" up
  ip address replace "$gateway/32" dev "$device"
  ip route replace "$range" dev "$device"
  echo 1 >/proc/sys/net/ipv4/ip_forward
}

# Listing would read every element, so this adds a chain that exists already.
check() {
  nft add chain ip "$table" pick0 2>/dev/null || fail "the nftables table has gone"
  runs guard || fail "the guard table has gone"
  runs unbound || fail "Unbound has exited"
  [ "$wireguard" = none ] || has_link "$wireguard" || fail "$wireguard has gone"
  [ -n "$(ip route show dev "$device" scope link)" ] ||
    fail "the routes of $device have gone"
}

control() {
  answer=$(unbound-control -c control.conf "$@") || fail "Unbound: $answer"
}

load_resolver() {
  umask 022
  mkdir -p "$resolver"
  cd "$resolver"
  cat >unbound.conf
  grep -v '^  local-data' unbound.conf >control.conf
  if runs unbound; then
    control reload
  else
    start unbound unbound -c unbound.conf
  fi
  await unbound unbound-control -c control.conf status
}

# Unbound cannot replace records, so a view has the new ones in the meantime.
replace_names() {
  cd "$resolver"
  : >old
  : >new
  awk '{ print > (NF == 1 ? "old" : "new") }'
  if [ -s old ]; then
    control view_local_datas changing <new
    control local_datas_remove <old
  fi
  control local_datas <new
  if [ -s old ]; then
    cut -d ' ' -f 1 new | control view_local_datas_remove changing
  fi
}

forget_flows() {
  while read -r filter; do
    # shellcheck disable=SC2086
    answer=$(conntrack -D -p udp $filter 2>&1 >/dev/null) ||
      case $answer in *" 0 flow entries"*) ;; *) fail "$answer" ;; esac
  done
}

answers() { ping -n -q -c 1 -i 0.3 -w 1 -M 'do' -s "$2" "$1" >/dev/null 2>&1; }

probe() {
  need ping iputils-ping
  if answers "$1" $(($2 - 28)); then
    printf ok
  elif answers "$1" 56; then
    printf small
  else
    printf none
  fi
}

inspect() {
  [ "$(id -u)" = 0 ] || fail "the cluster network needs an agent that runs as root"
  need ip iproute2
  need nft nftables
  need conntrack conntrack
  need unbound unbound
  routes=$(ip -j -4 route)
  links=$(ip -j -4 address)
  printf '{"routes":%s,"links":%s}' "$routes" "$links"
}

action=$1
shift
case $action in inspect | up | remove | probe) ;; *) load_settings ;; esac
case $action in
  inspect | up | remove | check | probe) "$action" "$@" ;;
  rules) exec nft -f - ;;
  routes) exec ip -batch - ;;
  forwarding) exec bridge -batch - ;;
  peers)
    {
      printf '[Interface]\nListenPort=%s\nPrivateKey=' $((port + 1))
      cat key -
    } | wg syncconf "$wireguard" /dev/stdin
    ;;
  loopback)
    while read -r interface; do
      file=/proc/sys/net/ipv4/conf/$interface/route_localnet
      [ ! -e "$file" ] || echo 1 >"$file"
    done
    ;;
  resolver) load_resolver ;;
  names) replace_names ;;
  flows) forget_flows ;;
  *) fail "unknown action $action" ;;
esac
