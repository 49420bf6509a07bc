#!/bin/bash
# Finds out what this machine allows this user. It needs only Debian's essential
# packages, and makes its trials in namespaces that end with them.
#
# usage: probe.sh RIGHT    exits with 1 and prints the cause if that is missing
#        probe.sh          prints each missing right with its cause
set -uo pipefail
PATH=$PATH:/usr/sbin:/sbin

readonly RIGHTS=(users tracing user-namespaces mounts cgroups networks containers cluster-network)
declare -rA BITS=([CAP_SETUID]=7 [CAP_NET_ADMIN]=12 [CAP_SYS_PTRACE]=19 [CAP_SYS_ADMIN]=21)

lack() {
  echo "$*"
  exit 1
}

# capability NAME: the agent uses no capability unless it runs as root.
capability() {
  local held
  [ "$(id -u)" = 0 ] || lack "this user is not root"
  held=$(sed -n 's/^CapEff:\s*//p' /proc/self/status)
  (((0x$held >> ${BITS[$1]}) & 1)) || lack "root lacks $1"
}

# trial CAUSE COMMAND...
trial() {
  local said
  said=$("${@:2}" 2>&1) || lack "$1 (${said%%$'\n'*})"
}

# Running a task as another user.
right_users() { capability CAP_SETUID; }

# Looking into the processes of another user, as `mesos exec` does.
right_tracing() { capability CAP_SYS_PTRACE; }

right_user-namespaces() {
  trial "user namespaces are forbidden" \
    unshare --map-root-user --net --pid --fork --mount-proc true
}

right_mounts() {
  capability CAP_SYS_ADMIN
  trial "mounts are forbidden" unshare --mount mount -n -t tmpfs none /tmp
}

right_cgroups() {
  [ "$(id -u)" = 0 ] || lack "this user is not root"
  [ -w /sys/fs/cgroup/cgroup.procs ] || [ -w /sys/fs/cgroup/memory/cgroup.procs ] ||
    lack "/sys/fs/cgroup is read-only or empty"
}

right_networks() {
  capability CAP_SYS_ADMIN
  capability CAP_NET_ADMIN
  trial "network namespaces are forbidden" unshare --net true
  unshare --net sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' 2>/dev/null ||
    lack "/proc/sys/net is read-only"
}

right_containers() {
  right_mounts
  right_users
  right_networks
  right_cgroups
}

# Only this one needs packages beyond the essential ones.
right_cluster-network() {
  local tool
  right_networks
  for tool in ip nft conntrack; do
    command -v $tool >/dev/null || lack "the program $tool is missing"
  done
  trial "the kernel has no VXLAN" \
    unshare --net ip link add trial type vxlan id 1 dstport 1 gbp
  trial "the kernel's nftables lacks a feature" unshare --net nft '
    table ip trial { flags owner; chain trial {
      type nat hook prerouting priority 0
      fib daddr type local numgen random mod 2 0;
    }; }'
}

if [ $# = 0 ]; then
  for right in "${RIGHTS[@]}"; do
    cause=$("right_$right") || echo "$right: $cause"
  done
elif [[ $# = 1 && " ${RIGHTS[*]} " == *" $1 "* ]]; then
  "right_$1"
else
  echo "probe.sh: there is no right '$*'; choose one of: ${RIGHTS[*]}" >&2
  exit 2
fi
