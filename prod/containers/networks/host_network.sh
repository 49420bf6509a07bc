#!/bin/sh
# Carries out the actions of io/host_network.h. The agent writes this script into
# its runtime directory, where the state of the actions is kept as well.
#
# usage: RESOLVER=PROGRAM [SPARE_UDP_PORTS=true] host_network.sh ACTION [ARGUMENT...]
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
  read -r table device port mac gateway source wireguard unbound_files <settings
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
  # The lines of wireguard-go's banner begin with a part of its frame.
  fail "$daemon did not start:" \
    "$(LC_ALL=C grep '^[ -~]' "$state/$daemon.log" | tail -n 3)"
}

has_link() { ip link show dev "$1" >/dev/null 2>&1; }

# 3.1 ran Unbound, and added its directory to the settings.
stop_former_resolvers() {
  stop former-resolver
  stop unbound
  [ -z "$unbound_files" ] || rm -rf "$unbound_files"
}

remove_wireguard() {
  stop wireguard-go
  ! has_link "qwg${table#*_}" || ip link delete "qwg${table#*_}"
}

unguard_ports() {
  [ -e ports.rules ] || return 0
  read -r _ _ _ guard_table <ports.rules
  nft "add table inet $guard_table; delete table inet $guard_table"
  rm ports.rules
}

# shellcheck disable=SC2016
offer_removal() { echo 'exec sh "$(dirname "$0")/host_network.sh" remove' >remove.sh; }

guard_ports() {
  rules=$(cat)
  if [ -z "$rules" ]; then unguard_ports; return; fi
  [ "$(id -u)" = 0 ] || fail "the agent cannot write firewall rules; run it as root"
  need nft nftables
  if [ "$rules" = "$(cat ports.rules 2>/dev/null)" ] &&
    nft list table inet "$1" >/dev/null 2>&1; then return; fi
  offer_removal
  echo "$rules" | nft -f -
  echo "$rules" >ports.rules
}

remove() {
  [ -e settings ] || return 0
  load_settings
  stop resolver
  stop_former_resolvers
  remove_wireguard
  if has_link "$device"; then
    ip address flush dev "$device" to "$gateway/32"
    # Another agent of this machine may still use the device.
    [ -n "$(ip -4 address show dev "$device")" ] || ip link delete "$device"
  fi
  nft "add table ip $table; delete table ip $table"
  for family in bridge ip6; do
    ! nft list tables | grep -qx "table $family $table" || nft delete table $family "$table"
  done
  stop guard
  close_iptables
  rm -f reset.passed firewall.passed firewall.obstacle udp.taken bridge.unguarded
  rm settings
}

# Ubuntu's AppArmor lets wg use no file outside /etc/wireguard, not even an
# inherited one. So all its input and output goes through pipes.
wg() {
  said=$(command wg "$@" 2>&1) || { echo "wg $1: $said" >&2 && return 1; }
  [ -z "$said" ] || echo "$said"
}

wireguard_up() {
  (unset -f wg && need wg wireguard-tools)
  if ! has_link "$wireguard" &&
    ! ip link add "$wireguard" type wireguard 2>/dev/null; then
    need wireguard-go wireguard-go
    [ -c /dev/net/tun ] || fail "the kernel has neither WireGuard nor" \
      "/dev/net/tun; load the module wireguard or tun"
    start wireguard-go wireguard-go -f "$wireguard"
    await wireguard-go wg show "$wireguard"
  fi
  if [ ! -s "$stored_key" ]; then
    [ -s key ] || wg genkey >key
    install -D -m 600 key "$stored_key"
    sync "$stored_key"
  fi
  cp "$stored_key" key
  ip address replace "$source/32" dev "$wireguard"
  ip link set "$wireguard" mtu $((mtu + 50)) up
  private=$(cat key)
  echo "$private" | wg set "$wireguard" listen-port $((port + 1)) private-key /dev/stdin
  echo "$private" | wg pubkey
}

# Runs an action with its own network and state. Its daemons end with it.
rehearse() {
  copy=$state/rehearsal.$1
  rm -rf "$copy"
  mkdir -p "$copy" /run/wireguard
  cp "${0##*/}" "$copy"
  [ ! -s key ] || cp key "$copy"
  unshare --net --mount --pid --kill-child sh -ec \
    'mount -t tmpfs sockets /run/wireguard; exec sh "$@"' \
    sh "$copy/${0##*/}" "$@" >/dev/null
  rm -r "$copy"
}

set_peers() {
  {
    printf '[Interface]\nListenPort=%s\nPrivateKey=' $((port + 1))
    cat key -
  } | wg syncconf "$wireguard" /dev/stdin
}

try_encryption() {
  wireguard=$1 source=$2 mtu=$3 stored_key=$4 peers=$(cat)
  require_udp_port $((port + 1)) qwg
  wireguard_up
  admit INPUT -p udp --dport $((port + 1))
  echo "$peers" | set_peers
  ends=$(echo "$peers" | sed -n 's/^AllowedIPs=//p')
  echo "$ends" | sed -n "s/..*/route replace & dev $wireguard/p" | ip -batch -
  # A datagram that cannot be sent is missed by its peer, which reports that.
  # shellcheck disable=SC2016,SC2086
  bash -c 'for end; do echo >"/dev/udp/$end/$0"; done; sleep 1' "$port" $ends 2>/dev/null
  nft -n list set ip "$table" heard
}

# The working network stays unless the new one comes up beside it.
make_way() {
  # The settings of "up", as load_settings names them.
  new_port=$3 new_gateway=$5 new_wireguard=$7 gateway='' wireguard=none
  [ ! -e settings ] || load_settings
  [ "$new_gateway" = "$gateway" ] ||
    ! ip -o -4 address show to "$new_gateway/32" | grep -q ' quorate' ||
    fail "another agent of this machine has the address $new_gateway; run the" \
      "cluster-network/remove.sh in its --runtime_dir, or reboot"
  [ -e settings ] || return 0
  require_udp_port "$new_port" "$2"
  [ "$new_wireguard" = none ] || require_udp_port $((new_port + 1)) qwg
  if [ "$table $device $port $mac $gateway" = "$1 $2 $3 $4 $5" ] &&
    [ "$wireguard" != "$new_wireguard" ] && has_link "$device"; then
    # Only encryption changes, so all but the tunnel stays. Its source cannot be
    # changed in place: recent kernels then drop the packets with a group policy.
    # Packets are dropped meanwhile, so that their senders repeat them.
    ip -force -batch - <<END
route replace blackhole $range metric 1
link delete $device
link add $device address $mac up type vxlan id 1 local $6 dstport $port nolearning gbp
route replace $range dev $device
route delete blackhole $range metric 1
END
    return
  fi
  printf '%s\n' "$guard_rules" | rehearse up "$range" "$mtu" "$stored_key" "$@"
  remove
}

# The port $1 is free, unless one of our own links, named $2..., may have it.
require_udp_port() {
  [ -n "$(ss -Hlnu "sport = :$1")" ] || return 0
  ! ip -o link | grep -q "^[0-9]*: $2" || return 0
  fail "a program has the UDP port $1, which the cluster network needs; stop the" \
    "one that 'ss -lnup sport = $1' shows"
}

up() {
  range=$1 mtu=$2 stored_key=$3 guard_rules=$(cat)
  shift 3
  if [ ! -e settings ] || [ "$(cut -d ' ' -f "1-$#" settings)" != "$*" ]; then
    make_way "$@"
    offer_removal
    echo "$*" >settings
  fi
  load_settings
  if ! runs guard; then
    [ -p guard.fifo ] || mkfifo guard.fifo
    # shellcheck disable=SC2016
    start guard sh -c 'exec <>guard.fifo; echo "$0" >&0; exec nft -i' "$guard_rules"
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
  # A host with 1 GB tracks 8,192 connections, and a request through the load
  # balancer takes two for two minutes. Inside a container, this is read-only.
  tracked=/proc/sys/net/netfilter/nf_conntrack_max
  if [ -w "$tracked" ] && [ "$(cat "$tracked")" -lt 131072 ]; then
    echo 131072 >"$tracked" || echo "cannot raise $tracked" >&2
  fi
}

# Listing would read every element, so this tries to add a chain. A real
# transaction would look like a change of the firewall.
check() {
  nft --check add chain ip "$table" pick0 2>/dev/null ||
    fail "the nftables table has gone"
  forwards=$(cat /proc/sys/net/ipv4/ip_forward)
  [ "$forwards" = 1 ] || fail "IP forwarding was turned off"
  runs guard || fail "the guard table has gone"
  runs resolver || fail "the resolver has exited"
  [ "$wireguard" = none ] || has_link "$wireguard" || fail "$wireguard has gone"
  [ -n "$(ip route show dev "$device" scope link)" ] ||
    fail "the routes of $device have gone"
}

# Passes the line $1 and the input to the resolver. The first newline ends any
# line that an interrupted call has left.
send_names() {
  runs resolver || fail "the resolver has exited: $(tail -n 3 resolver.log)"
  { printf '\n%s\n' "$1" && cat && echo commit; } 1<>names.fifo
}

# After an upgrade, the old program answers until the new one has the UDP port.
load_resolver() {
  [ -x "$RESOLVER" ] || fail "$RESOLVER is missing; copy it from the release"
  version=$(stat -L -c '%i %Y' "$RESOLVER")
  if runs resolver && [ "$version" = "$(cat resolver.version)" ] &&
    ! grep -qs '\.so[.0-9]* (deleted)$' "/proc/$(cat resolver.pid)/maps"; then
    send_names reset
    return
  fi
  if runs resolver; then
    stop former-resolver
    mv resolver.pid former-resolver.pid
  fi
  : >resolver.version
  rm -f names.fifo
  mkfifo names.fifo
  exec 8<>names.fifo
  start resolver sh -c 'exec "$@" <&8' sh "$RESOLVER" "$gateway"
  send_names reset
  await resolver grep -x bound resolver.log
  stop_former_resolvers
  await resolver grep -x ready resolver.log
  echo "$version" >resolver.version
}

# Each line of the input completes the filter in the arguments.
forget_flows() {
  while read -r filter; do
    # shellcheck disable=SC2086
    answer=$(conntrack -D "$@" $filter 2>&1 >/dev/null) ||
      case $answer in *" 0 flow entries"*) ;; *) fail "$answer" ;; esac
  done
}

# Writes the open flows that match a filter to the file $1, as lines of
# CLIENT CLIENT_PORT DIALLED_ADDRESS SERVER, and the address and the port under
# which the server sees the client.
list_flows() {
  file=$1
  shift
  answer=$(conntrack -L -f ipv4 "$@" 2>&1 >"$file.all") || fail "$answer"
  awk '/sport=/ && !/ (TIME_WAIT|CLOSE) / {
    split(substr($0, index($0, "src=")), word, /( \[UNREPLIED\])? ?[a-z]+=/)
    reply = /packets=/ ? 8 : 6
    print word[2], word[4], word[3], word[reply], word[reply + 1], word[reply + 3] + 0
  }' "$file.all" >"$file"
  rm "$file.all"
}

connections() {
  list_flows open --orig-src "${gateway%.*}.0/24"
  cut -d ' ' -f 4 open | grep "^${gateway%%.*}\." | sort -u
}

# Prints a filter of `ss` and its namespace for each socket that "reset" selects.
select_sockets() {
  awk -v gateway="$gateway" '
    function lost(address, subnet) {
      subnet = address
      sub(/[0-9]+$/, "0", subnet)
      return address in peers || subnet in peers
    }
    BEGIN { namespaces[gateway] = "/proc/self/ns/net"; OFS = "\t" }
    $1 == "task" { namespaces[$2] = substr($0, length($1 $2) + 3); next }
    $1 == "peer" { peers[$2]; next }
    $1 == "only" { only[$2] = $0 " "; next }
    $1 in namespaces && (lost($4) || $3 in only && !index(only[$3], " " $4 " ")) {
      print namespaces[$1], "( dst " $3 " and sport = :" $2 " )"
    }
    $4 in namespaces && lost($1) {
      print namespaces[$4], $5 == $1 ? "dst " $1 : "( dst " $5 " and dport = :" $6 " )"
    }
  ' - flows | sort -u | awk -F '\t' '
    $1 == last && ++count < 200 { printf " or %s", $2; next }
    { printf "%s%s", (NR > 1 ? "\n" : ""), $0; last = $1; count = 0 }
    END { if (NR) print "" }'
}

# An idle socket sends nothing that a rule could reject, so the kernel is asked
# to abort it. One that the peer has closed stays, as it may hold unread data.
reset_connections() {
  list_flows flows -p tcp
  select_sockets | while IFS=$(printf '\t') read -r namespace filter; do
    nsenter --net="$namespace" ss -KHnt state established state syn-sent \
      state fin-wait-1 state fin-wait-2 "$filter" >/dev/null ||
      [ ! -e "$namespace" ]
  done
}

# Prints the variants of iptables that may have rules. Running the legacy one
# would create its tables.
iptables_in_use() {
  command -v iptables-nft || true
  if grep -qsx filter /proc/net/ip_tables_names; then
    command -v iptables-legacy || true
  fi
}

# The rule is appended, so it overrides a policy but no rule of the operator.
admit() {
  for tool in $(iptables_in_use); do
    "$tool" -w -S "$1" 2>/dev/null | grep -qx -- "-P $1 DROP" || continue
    "$tool" -w -C "$@" -m comment --comment "$table" -j ACCEPT 2>/dev/null ||
      "$tool" -w -A "$@" -m comment --comment "$table" -j ACCEPT
  done
}

# The agent's own table still decides who reaches a task or the tunnel.
open_iptables() {
  subnet=${gateway%.*}.0/24 tunnel_ports=$port
  [ "$wireguard" = none ] || tunnel_ports=$port:$((port + 1))
  admit FORWARD -s "$subnet"
  admit FORWARD -d "$subnet"
  admit FORWARD -o "$device"
  admit FORWARD -i "$device" -m conntrack --ctstate RELATED,ESTABLISHED
  admit FORWARD -i "$bridge"
  admit FORWARD -o "$bridge" -m conntrack --ctstate RELATED,ESTABLISHED,DNAT
  admit INPUT -p udp --dport "$tunnel_ports"
  admit INPUT -s "$range" -d "$gateway" -p icmp
  admit INPUT -s "$subnet" -d "$gateway" -p udp --dport 53
  admit INPUT -s "$range" -d "$gateway" -p tcp --dport 53
}

close_iptables() {
  for tool in $(iptables_in_use); do
    "$tool" -w -S 2>/dev/null | sed -n "/--comment $table /s/^-A/-D/p" |
      xargs -r -L 1 "$tool" -w
  done
}

# Prints all firewall rules but those in the agents' own tables.
other_rules() {
  nft --stateless --terse list ruleset 2>/dev/null |
    sed '/^table [a-z]* quorate_/,/^}/d'
  if legacy=$(iptables_in_use | grep legacy); then "$legacy" -w -S; fi
}

# Connects a namespace as a task's is, with the unused address .$1 of the subnet.
# It lasts as long as the process $holder.
add_trial_task() {
  address=${gateway%.*}.$1 link=veth${table#*_}$1
  holder=$(unshare --net sh -c 'sleep 60 >/dev/null 2>&1 & echo $!')
  ip link delete "$link" 2>/dev/null || true
  ip -batch - <<END
link add $link up type veth peer name eth0 netns $holder
address add $gateway/32 dev $link
END
  nsenter --net --target "$holder" ip -batch - <<END
link set eth0 up
address add $address/32 dev eth0
route add default via $gateway dev eth0 onlink
END
  ip route replace "$address" dev "$link"
}

segments() { awk '/^Tcp: [0-9]/ { print $11 }' "/proc/$1/net/snmp"; }

# Succeeds if the client's SYN gets any TCP answer. Firewalls often let ping pass.
is_answered() {
  before=$(segments "$client")
  nsenter --net --target "$client" timeout 4 bash -c ": </dev/tcp/$1/$2" \
    2>/dev/null || [ "$(segments "$client")" != "$before" ]
}

# Prints the traffic of tasks that does not pass.
try_forwarding() {
  add_trial_task 0
  client=$holder
  add_trial_task 255
  if ! is_answered "$address" 9 || [ "$(segments "$holder")" = 0 ]; then
    echo "forwarding from and to $range"
  elif ! is_answered "$gateway" 53; then
    echo "input from $range to TCP and UDP port 53"
  fi
  kill "$client" "$holder"
}

remedy_for() {
  case $1 in
    *"table inet firewalld"*)
      echo "run 'firewall-cmd --permanent --zone=trusted --add-source=$range'" \
        "and 'firewall-cmd --reload'"
      ;;
    *) echo "accept that in the rules that 'nft list ruleset' or 'iptables -S' shows" ;;
  esac
}

# `ss -K` also succeeds where the kernel cannot abort sockets. This tries it on
# one that is connected to itself, and prints that socket if it survives.
try_reset() {
  unshare --net bash -ec '
    ip link set lo up
    echo 40000 40000 >/proc/sys/net/ipv4/ip_local_port_range
    exec 3<>/dev/tcp/127.0.0.1/40000
    ss -KHnt >/dev/null
    ss -Hnt state established'
}

# Prints "PORT MATCH" for each socket of the host that one of the given UDP
# ports would hide. marathon-dns yields, or no service could have port 53.
udp_sockets() {
  sockets=$(ss -Hlnue)
  echo "$sockets" | awk -v ports=" $* " -v gateways="$(ip -o -4 address show "$device")" \
    -v yields=" uid:$(id -u marathon-dns 2>/dev/null) " '
    { n = split($4, part, /[%:]/); ip = part[1] }
    !index(ports, " " part[n] " ") || index($0, yields) { next }
    ip ~ /^(127\.|\[)/ || index(gateways, " " ip "/") { next }
    ip != "*" && ip != "0.0.0.0" { print part[n], "ip daddr", ip; next }
    { print part[n] (n == 3 ? " iifname \"" part[2] "\"" : "") }' | sort -u
}
spares_udp_ports() { [ "${SPARE_UDP_PORTS-}" = true ]; }
spare_sockets() { sed -n "s/..*/add rule ip $table host_sockets udp dport & accept/p"; }

# Spares the sockets on the given UDP ports in the transaction that publishes them.
write_rules() {
  if [ $# = 0 ] || ! spares_udp_ports; then exec nft -f -; fi
  taken=$(udp_sockets "$@")
  { cat && echo "$taken" | tee -a udp.taken | spare_sockets; } | nft -f -
}

# A kernel that refuses even an empty chain only causes a warning of "firewall".
bridge_rules() {
  rules=$(cat)
  rm -f bridge.unguarded
  if echo "$rules" | nft -f -; then return; fi
  ! nft --check "table bridge $table { chain trial { type filter hook prerouting priority 0; }; }" ||
    fail "cannot guard the ports of the bridge"
  case $rules in *iifname*) : >bridge.unguarded ;; esac
}

# Follows the sockets that have opened or closed since, and sets $taken. The file
# udp.taken exists while any port is published. "check" reports a missing table.
follow_udp_sockets() {
  taken=
  if ! spares_udp_ports; then
    # The agent has rewritten its rules, but flows may still lead to a spared socket.
    [ ! -e udp.taken ] || awk 'NF { print $1 }' udp.taken | forget_flows -p udp --dport
    rm -f udp.taken
    return
  fi
  map=$(nft -n list map ip "$table" published 2>/dev/null) || return 0
  ports=$(echo "$map" | grep -oE '[0-9]+ :' | tr -d ':\n')
  [ -n "$ports" ] || [ -e udp.taken ] || return 0
  touch udp.taken
  taken=$(cat udp.taken) found=$(udp_sockets "$ports")
  # The second look skips a client that has drawn such a port for one query.
  if [ "$found" != "$taken" ] && sleep 1 && [ "$found" = "$(udp_sockets "$ports")" ]; then
    { echo "flush chain ip $table host_sockets" && echo "$found" | spare_sockets; } | nft -f -
    echo "$found" | sort -u - udp.taken | awk 'NF { print $1 }' | forget_flows -p udp --dport
    taken=$(echo "$found" | tee udp.taken)
  fi
  [ -n "$ports" ] || rm udp.taken
}

# `mesos init` and `mesos join` read the file firewall.obstacle.
firewall() {
  range=$1 bridge=$2 blocked=
  rules=$(other_rules)
  if printf %s "$rules" | grep -qiE 'drop|reject' &&
    [ "$* $rules" != "$(cat firewall.passed 2>/dev/null)" ]; then
    open_iptables
    opened=$(other_rules)
    blocked=$(try_forwarding)
    [ -n "$blocked" ] || printf %s "$* $opened" >firewall.passed
  fi
  if [ ! -e reset.passed ]; then
    survivor=$(try_reset)
    [ -n "$survivor" ] || : >reset.passed
  fi
  follow_udp_sockets
  nft -n list set ip "$table" wants_metadata 2>/dev/null |
    sed -n 's/.*elements = { \([0-9.]*\).*/metadata \1/p'
  if [ -n "$blocked" ]; then
    printf %s "the firewall blocks $blocked, which tasks need; $(remedy_for "$rules")"
  elif [ -n "$taken" ]; then
    number=$(echo "$taken" | awk 'NF { print $1; exit }')
    printf %s "warning: a program of the host keeps the published UDP port $number;" \
      " publish another port, or stop the program that 'ss -lnup sport = $number' shows"
  elif [ -e bridge.unguarded ]; then
    printf %s "warning: a team's container on the bridge can reach the metadata service" \
      " with a forged address; boot a kernel with CONFIG_NF_TABLES_BRIDGE"
  elif [ ! -e reset.passed ]; then
    printf %s "warning: connections to lost instances are not reset; boot a" \
      " kernel with CONFIG_INET_DIAG_DESTROY"
  fi | tee firewall.new
  mv firewall.new firewall.obstacle
}

inspect() {
  [ "$(id -u)" = 0 ] || fail "the cluster network needs an agent that runs as root"
  need ip iproute2
  need nft nftables
  need conntrack conntrack
  routes=$(ip -j -4 route)
  links=$(ip -j -4 address)
  # These are the links that the host had before "up" first turned forwarding on.
  if [ ! -s unrouted ]; then
    case $(cat /proc/sys/net/ipv4/ip_forward) in
      0) ip -d -j link ;;
      *) echo '[]' ;;
    esac >unrouted.new
    mv unrouted.new unrouted
  fi
  printf '{"routes":%s,"links":%s,"unrouted":%s}' "$routes" "$links" "$(cat unrouted)"
}

# A mapped port would hide the listener. The load balancer's statistics yield,
# since Prometheus has the same port.
listeners() {
  for each in "$@"; do
    ss -Hlnp "--${each#*/}" "sport = :${each%/*}" |
      grep -v ' 127.0.0.1:9090 .*"haproxy"' | grep -q . || continue
    echo "$each"
  done
}

action=$1
shift
case $action in inspect | up | remove | guard_ports) ;; *) load_settings ;; esac
case $action in
  inspect | up | check | connections | firewall) "$action" "$@" ;;
  try_encryption | remove_wireguard | guard_ports) "$action" "$@" ;;
  remove) unguard_ports; remove ;;
  rules) write_rules "$@" ;;
  bridge_rules) bridge_rules ;;
  ipv6_rules) if [ -d /proc/sys/net/ipv6 ]; then nft -f -; else cat >/dev/null; fi ;;
  routes) exec ip -batch - ;;
  forwarding) exec bridge -batch - ;;
  peers) set_peers ;;
  loopback)
    while read -r interface; do
      file=/proc/sys/net/ipv4/conf/$interface/route_localnet
      [ ! -e "$file" ] || echo 1 >"$file"
    done
    ;;
  resolver) load_resolver ;;
  names) send_names "" ;;
  task_rules)
    exec nsenter --net="$1" sh -ec \
      'echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet; exec nft -f -'
    ;;
  listeners) listeners "$@" ;;
  flows) forget_flows -p udp ;;
  redirect) forget_flows -p tcp --state SYN_SENT --reply-src ;;
  reset) reset_connections ;;
  *) fail "unknown action $action" ;;
esac
