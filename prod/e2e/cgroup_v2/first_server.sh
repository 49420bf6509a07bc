#!/bin/sh
# Runs at each boot of first_server_test.py's machine, after checks.sh.

serves() { [ "$(curl -s -m 5 http://203.0.113.10:8000/)" = hello ]; }
resolves() { getent ahostsv4 "$1" | grep -q '^203.0.113.10 '; }
lacks() { ! grep "$@"; }
enforces() { grep -qx "$1 (enforce)" /sys/kernel/security/apparmor/profiles; }
in_service() { mesos exec --timeout=1mins "$@" </dev/null; }
# Prints the error with which a service opens a socket through socketcall, or 0.
socket_error() { in_service "$1" sh -c "/probes/$2; echo \$?" | tr -dc 0-9; }

cd /root || exit
if [ ! -e installed ]; then
  touch installed
  check "only cgroup v2 is mounted" test -e /sys/fs/cgroup/cgroup.controllers
  check "the host confines Unbound" \
    grep -q '^unbound (enforce)' /sys/kernel/security/apparmor/profiles
  check "the packages install" dpkg -i packages/*.deb
  docker-registry serve registry.yml >/dev/null 2>&1 &
  mesos init --ip=203.0.113.10 >init.log 2>&1
  cat init.log
  check "mesos init names the public ports" \
    grep -q '5050 (mesos-master), behind TLS' init.log
  check "a project is deployed" mesos deploy shop --timeout=2mins
  check "it serves" await serves
  check "the host's profile stays out of the container" \
    in_service /shop/web /usr/sbin/unbound
  check "the default profile is loaded" enforces quorate-container
  check "the open profile is loaded" enforces quorate-container-open
  # AppArmor answers with EACCES, which is 13, and seccomp would with EPERM.
  check "a container can open AF_INET" test "$(socket_error /shop/web inet)" = 0
  check "AppArmor denies AF_ALG" test "$(socket_error /shop/web alg)" = 13
  check "AppArmor denies AF_VSOCK" test "$(socket_error /shop/web vsock)" = 13
  check "the open profile allows AF_ALG" test "$(socket_error /shop/tools alg)" -ne 13
  check "the open profile forbids nothing" in_service /shop/tools sh -ec '
    grep quorate-container-open /proc/1/attr/current
    grep quorate-container-open /proc/self/attr/current
    mount -t tmpfs none /tmp; mount --bind /bin /site; mount -o remount,ro /tmp
    mount --make-rshared /tmp; umount /site; unshare -Urn ip link set lo up
    sleep 9 & cat /proc/$!/environ >/dev/null; kill $!'
  echo nameserver 203.0.113.10 >/etc/resolv.conf
  check "the name server answers" await resolves web-shop.marathon.slave.mesos
  : >/etc/resolv.conf
  check "its Unbound is confined" grep '^unbound (enforce)' \
    "/proc/$(pgrep -oxu marathon-dns unbound)/attr/current"
  journalctl -u mesos-agent >agent.log
  check "health checks need no runc" lacks 'start through' agent.log
  check "the host tracks enough connections" \
    test "$(cat /proc/sys/net/netfilter/nf_conntrack_max)" -ge 131072
else
  # The registry does not run.
  await serves || await serves || await serves
  check "it serves after a reboot" serves
  check "the profile is loaded at boot" in_service /shop/web /usr/sbin/unbound
fi
dmesg >kernel.log
grep DENIED kernel.log
journalctl -b -p warning --no-pager | tail -n 40
