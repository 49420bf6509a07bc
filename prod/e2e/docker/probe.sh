#!/bin/sh
# The command of every container in the differential test. At SIGUSR2 it writes
# what it sees as lines of "FACT VALUE", and at SIGHUP it exits with $EXIT.

out=/dev/shm/$PROBE
arguments=$*
mkdir -p "$out/cgi-bin"
echo "$PROBE" >"$out/index.html"
[ -z "$CHMOD" ] || chmod 400 "$CHMOD" || exit

# This is a link, because /dev/shm allows no programs.
ln -sf /probe-caller "$out/cgi-bin/caller"

note() {
  for place in /state $KEEP; do echo "$1" >>"$place/$PROBE.log"; done
} 2>/dev/null

# Prints the lines of a file as one fact.
show() {
  printf '%s' "$1"
  while read -r line || [ -n "$line" ]; do printf ' %s' "$line"; done <"$2"
  echo
}

process() {
  echo "arguments $arguments"
  echo "directory $PWD"
  echo "pid $(($$ == 1 ? 1 : 0)) $((PPID == 1 ? 1 : 0))"
  [ ! -t 0 ] || echo "terminal yes"
  [ -z "$INPUT" ] || echo "input_ends $(timeout 1 cat && echo yes)"
  tr '\0\n' '\n ' </proc/$$/environ | sed 's/^/env./; s/=/ /'
  sed -nE 's/^(Umask|[UG]id|Groups|Cap.*|NoNewPrivs|Seccomp|SigIgn):/\1 /p
    s/^Cpus_allowed_list:/cpuset /p' /proc/$$/status
  awk -F '  +' 'NR > 1 { gsub(/ /, "_", $1); print $1, $2, $3 }' /proc/$$/limits
  show oom_score_adj /proc/$$/oom_score_adj
  for file in cpu.shares cpu.cfs_quota_us cpu.cfs_period_us cpu.max cpu.weight \
    memory.limit_in_bytes memory.max memory.swappiness pids.max; do
    for path in /sys/fs/cgroup/$file /sys/fs/cgroup/${file%.*}/$file; do
      [ ! -e "$path" ] || show "$file" "$path"
    done
  done
  echo "swap $(swap_limit)"
}

# Cgroup v1 limits memory and swap together.
swap_limit() (
  cd /sys/fs/cgroup || exit
  cat memory.swap.max && exit
  read -r both <memory/memory.memsw.limit_in_bytes || exit
  read -r memory <memory/memory.limit_in_bytes
  # Without a limit, the kernel shows its largest number.
  [ "${#both}" -lt 19 ] && echo $((both - memory)) || echo max
)

files() {
  awk '$2 !~ "^/sys/fs/cgroup" {
    n = split($4, all, ","); flags = all[1]
    if ($2 == "/" || $2 ~ "^/(dev|scratch)")
      for (i = 2; i <= n; i++) if (all[i] ~ /^(no[des]|size)/) flags = flags "," all[i]
    print "mount." $2, flags }' /proc/mounts
  echo devices /dev/*
  echo "file_names $(echo /name.* | od -An -tx1 | tr -d ' \n')"
  for place in /state $KEEP; do show "kept.$place" "$place/$PROBE.log"; done
  for path in $FILES; do
    stat -c "owner.$path %u:%g %a" "$path"
    [ ! -f "$path" ] || show "file.$path" "$path"
  done
}

network() {
  for name in kernel/hostname kernel/domainname net/core/somaxconn \
    net/ipv4/ip_unprivileged_port_start net/ipv4/ping_group_range; do
    echo "${name##*/} $(cat "/proc/sys/$name")"
  done
  for program in /socket.*; do
    "$program"
    echo "${program#/} $?"
  done
  show mtu /sys/class/net/eth0/mtu
  sed -n 's/^[a-z]/resolver.&/p' /etc/resolv.conf
  awk '/^(::|f[ef]|127|192)/ { for (i = 2; i <= NF; i++) print "hosts." $i, $1 }' \
    /etc/hosts
  [ -z "$FULL_NAME" ] || echo "full_name $(hostname -f)"
  [ -z "$PINGS" ] || echo "pings $(ping -c 1 -W 5 "$PINGS" | grep -c ttl=)"
  [ -z "$COUNTS" ] || echo "addresses $(nslookup -type=a "$COUNTS" | grep -c ^Name)"
  [ -z "$CALLS" ] ||
    echo "caller $(timeout 20 wget -qO- "http://$CALLS:8000/cgi-bin/caller?$PROBE")"
  for name in $NAMES; do
    host=$name
    [ "$name" != self ] || read -r host </proc/sys/kernel/hostname
    echo "reaches.$name $(timeout 20 wget -qO- "http://$host:8000")"
  done
}

report() {
  { process; files; network; } >"$out/next" 2>/dev/null
  mv "$out/next" "$out/report"
}

trap report USR2
trap 'exit "${EXIT:-1}"' HUP
trap 'note USR1; exit' USR1
trap 'note TERM; [ -z "$LINGER" ] || { sleep "$LINGER"; note late; }; exit' TERM
note start
if [ -n "$GREEDY" ]; then
  dd if=/dev/zero of=/dev/null bs=400M count=1
  note "child-$?"
fi
httpd -f -p "${LISTEN:-8000}" -h "$out" &
sleep 100000 &
while :; do wait; done
