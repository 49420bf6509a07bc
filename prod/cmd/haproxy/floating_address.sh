#!/bin/bash
# Runs keepalived for as long as the file $1 exists; see floating_address.h.
# That file belongs to the load balancer's user, so only numbers are taken from
# it. The working directory is this script's own.
set -eu

readonly REQUEST=$1
readonly SOCKET=${REQUEST%/*}/health.sock
readonly HOOK=/etc/marathon-haproxy/floating-address-hook
readonly FORMAT='^[0-9]{1,5}( [0-9]{1,3}(\.[0-9]{1,3}){3}){2,}$'
daemon='' applied='' state=''

report() {
  [[ $1 != "$state" ]] || return 0
  state=$1
  echo "$state" | tee state.new
  mv state.new state
}

# Prints the interface that has the address $1, if any.
device_of() {
  ip -o -4 address show to "$1/32" | awk '{ print $2; exit }'
}

# A keepalived that was killed leaves its address behind.
release() {
  if [[ -n $daemon ]] && kill "$daemon" 2>/dev/null; then
    wait "$daemon" || true
  fi
  daemon='' applied=''
  [[ -e owned ]] || return 0
  local device
  device=$(device_of "$(<owned)")
  [[ -z $device ]] || ip address delete "$(<owned)/32" dev "$device"
  rm -f owned ./*.pid
}

# A host whose HAProxy does not answer never holds the address, and an unfit one
# only if all are unfit. Among equals, the holder keeps it. A single host
# advertises to the address itself, since a change from multicast would drop it.
configuration() {
  local probe link
  probe="$(command -v curl) -so /dev/null -m 3"
  probe+=" http://127.0.0.1:$port/_quorate/health"
  # Unlike the port, the socket answers while clients fill HAProxy. Each probe
  # tries both, since HAProxy lacks the socket after a return to release 3.5.
  local socket="--unix-socket $SOCKET"
  link=$(ip -o -4 route show match "$address" scope link |
    awk '{ print $3; exit }')
  cat <<END
global_defs {
  vrrp_version 3
  vrrp_check_unicast_src
  vrrp_garp_master_refresh 30
  script_user root
  enable_script_security
}
vrrp_script answers {
  script "/bin/sh -c '$probe $socket || $probe'"
  timeout 4
  fall 2
}
vrrp_script fit {
  script "/bin/sh -c '$probe -f $socket || $probe -f'"
  timeout 4
  fall 2
  weight 50
}
vrrp_instance balancers {
  interface $(device_of "$self")
  virtual_router_id $((10#${address##*.} % 255 + 1))
  priority 150
  advert_int 0.5
  virtual_ipaddress {
    $address/32 ${link:+dev $link}
  }
  track_script {
    answers
    fit
  }
  notify_master "/bin/touch $PWD/unclaimed"
  notify_master_rx_lower_pri "/bin/touch $PWD/unclaimed"
  unicast_src_ip $self
  unicast_peer {
$(tr ' ' '\n' <<<"${peers:-$address}")
  }
}
END
}

apply() {
  read -r port address self peers <<<"$1"
  [[ -e owned && $(<owned) == "$address" ]] || release
  if ! hash keepalived curl ip 2>/dev/null; then
    report "lacks a program; install keepalived, curl and iproute2 there"
  elif [[ -z $daemon &&
    -n $(device_of "$address")$(ip -4 route show via "$address") ]]; then
    report "has $address as its own address or gateway; choose another"
  else
    configuration >keepalived.conf
    echo "$address" >owned
    applied=$1
    if [[ -n $daemon ]]; then
      kill -HUP "$daemon"
    else
      keepalived --dont-fork --vrrp --use-file="$PWD/keepalived.conf" \
        --pid="$PWD/parent.pid" --vrrp_pid="$PWD/vrrp.pid" &
      daemon=$!
    fi
  fi
}

# The hook runs whenever this host has won the address, until it succeeds.
follow() {
  if ! kill -0 "$daemon" 2>/dev/null; then
    report "cannot run keepalived"
    release
    sleep 2
  elif [[ -z $(device_of "$address") ]]; then
    report "stands by for $address"
  elif rm unclaimed 2>/dev/null && [[ -e $HOOK ]] &&
    ! timeout -k 2 30 "$HOOK" "$address" "$self"; then
    touch unclaimed
    report "cannot claim $address, because $HOOK fails"
    sleep 2
  else
    report "holds $address"
  fi
}

trap 'release; rm -f state' EXIT
trap 'exit 0' TERM
release
while [[ -e $REQUEST ]]; do
  if ! read -r -n 20000 line <"$REQUEST" || [[ ! $line =~ $FORMAT ]]; then
    report "cannot use $REQUEST"
  elif [[ $line != "$applied" ]]; then
    apply "$line"
  else
    follow
  fi
  sleep 0.5
done
