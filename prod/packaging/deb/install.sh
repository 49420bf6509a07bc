#!/bin/sh
# Installs, upgrades or removes Quorate on a Linux without Debian's packages.
set -eu
umask 022

ROOT=${DESTDIR:-}
# The installed files, without those in /etc, which belong to the operator.
MANIFEST=$ROOT/usr/local/share/quorate/files
PROGRAMS=usr/local/libexec/quorate
# Restarting the load balancer or the name server would drop requests, and
# restarting mesos-containers would kill every task.
RESTARTED="mesos-master mesos-agent mesos-renew marathon chronos"
RELOADED="marathon-haproxy marathon-dns"
# A release runs only beside the previous one; see core/base/build/release.h.
PREVIOUS=3.5

usage() {
  cat <<'HELP'
usage: install.sh [--uninstall]

Installs Quorate in /usr/local, or replaces the version that is there and
restarts the services that run. Tasks keep running. It neither enables nor starts
a service, never changes a file in /etc that exists, and refuses to replace the
files or running services of other software, such as Apache Mesos. It also
refuses to replace a running release that is older than the previous one.

--uninstall stops the services and removes the programs. Configuration, users and
data stay. With DESTDIR=DIRECTORY, only files below that directory change.
HELP
}

die() {
  echo "install.sh: $*" >&2
  exit 1
}

has_systemd() {
  [ -z "$ROOT" ] && [ -d /run/systemd/system ]
}

check_glibc() {
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || glibc="another C library"
  case $glibc in
    "glibc "*)
      oldest=$(printf '%s\n' "glibc 2.36" "$glibc" | sort -V | head -n 1)
      [ "$oldest" != "glibc 2.36" ] || return 0
      ;;
  esac
  die "Quorate needs glibc 2.36 or later, and this system has $glibc." \
    "Upgrade the system, or use the container image."
}

check_system() {
  check_glibc
  [ ! -e "$ROOT/usr/libexec/quorate" ] ||
    die "Quorate's Debian packages are installed. Upgrade those, or remove" \
      "them first."
  missing=$(LC_ALL=C ldd "$PROGRAMS"/* 2>/dev/null |
    sed -n 's/^[[:space:]]*\(.*\) => not found$/\1/p' | sort -u | tr '\n' ' ')
  [ -z "$missing" ] ||
    die "install the packages that have these libraries, and try again: $missing"
  "$PROGRAMS/mesos-master" --version >/dev/null ||
    die "the programs do not run on this $(uname -m) system, or not from $PWD"
}

# Mesos and Marathon have programs and units of the same names as ours.
check_conflicts() {
  foreign=$(for file in $files; do
    [ -e "$ROOT/$file" ] || [ -L "$ROOT/$file" ] || continue
    grep -qsxF "$file" "$MANIFEST" || printf '\n  %s' "$ROOT/$file"
  done)
  [ -z "$foreign" ] ||
    die "these files are not from this script; move them away first:$foreign"
  if [ -e "$MANIFEST" ] || ! has_systemd; then return 0; fi
  for unit in $RESTARTED $RELOADED mesos-slave; do
    if systemctl --quiet is-active "$unit"; then
      die "$unit.service runs, and is not from this script; stop and disable" \
        "it first"
    fi
  done
}

check_installed_release() {
  [ -e "$MANIFEST" ] && [ -d "$ROOT/run/systemd/system" ] || return 0
  installed=$("$ROOT/$PROGRAMS/mesos-fetcher" --version 2>/dev/null |
    sed -n 's/.*(Quorate \(.*\))/\1/p')
  # Programs that do not run any more must not prevent their own repair.
  oldest=$(printf '%s\n' "$PREVIOUS" "${installed:-$PREVIOUS}" | sort -V |
    head -n 1)
  [ "$oldest" != "$PREVIOUS" ] || return 0
  running=
  for unit in $RESTARTED $RELOADED; do
    if systemctl --quiet is-active "$unit"; then running="$running $unit"; fi
  done
  [ -z "$running" ] ||
    die "Quorate $installed runs on this host, and cannot share a cluster with" \
      "this release. Upgrade every host to Quorate $PREVIOUS first, or stop" \
      "Quorate on all hosts ('systemctl stop$running' here), install this" \
      "release and start it again."
}

# Renames each file into place, so that running programs keep the old one.
place() {
  mkdir -p "$ROOT/${1%/*}"
  draft=$ROOT/$1.quorate-new
  rm -f "$draft"
  cp -P "$1" "$draft"
  # The umask of whoever unpacked the tarball does not count.
  [ -L "$1" ] || chmod a+rX,go-w "$draft"
  mv -fT "$draft" "$ROOT/$1"
}

is_installed() {
  if [ -L "$1" ]; then
    [ "$(readlink "$1")" = "$(readlink "$ROOT/$1")" ]
  else
    cmp -s "$1" "$ROOT/$1" 2>/dev/null
  fi
}

# Removes the files named on standard input, and our directories once empty.
remove_files() {
  while read -r file; do
    rm -f "$ROOT/$file"
    directory=${file%/*}
    while case $directory in */quorate*) true ;; *) false ;; esac &&
      rmdir "$ROOT/$directory" 2>/dev/null; do
      directory=${directory%/*}
    done
  done
}

restart_services() {
  systemctl daemon-reload
  # shellcheck disable=SC2086 # one word for each unit
  systemctl try-restart $RESTARTED
  # Unlike a restart, a reload does not start the units that are newly wanted.
  if systemctl --quiet is-active marathon-haproxy; then
    systemctl start marathon-floating-address.path
  fi
  for unit in $RELOADED; do
    if systemctl --quiet is-active "$unit"; then systemctl reload "$unit"; fi
  done
}

install_files() {
  find etc -type d | while read -r directory; do
    mkdir -p "$ROOT/$directory"
  done
  for file in $(find etc -type f | sort); do
    [ -e "$ROOT/$file" ] || [ -L "$ROOT/$file" ] || place "$file"
  done
  # Until the end, MANIFEST.new records that the services need a restart, and
  # the manifest covers both versions. An interrupted run can be repeated.
  mkdir -p "${MANIFEST%/*}"
  echo "$files" >>"$MANIFEST"
  for file in $files; do
    is_installed "$file" && continue
    : >"$MANIFEST.new"
    place "$file"
  done
  grep -vxF "$files" "$MANIFEST" | remove_files
}

install_quorate() {
  cd "$(dirname "$0")"
  [ -d "$PROGRAMS" ] || die "run the install.sh of an unpacked tarball"
  # In this order, libraries precede the programs that need them.
  files=$(find usr ! -type d | LC_ALL=C sort)
  check_system
  check_conflicts
  check_installed_release
  install_files
  if [ -z "$ROOT" ] && command -v systemd-sysusers >/dev/null; then
    systemd-sysusers /usr/local/lib/sysusers.d/*.conf
  fi
  if [ -e "$MANIFEST.new" ] && has_systemd; then restart_services; fi
  echo "$files" >"$MANIFEST.new"
  mv -f "$MANIFEST.new" "$MANIFEST"
  version=$("$PROGRAMS/mesos-fetcher" --version | sed 's/.*(\(.*\))/\1/')
  echo "Installed $version in $ROOT/usr/local."
}

uninstall_quorate() {
  [ -e "$MANIFEST" ] || die "Quorate is not installed in $ROOT/usr/local"
  # shellcheck disable=SC2086 # one word for each unit
  if has_systemd; then
    systemctl disable --now $RESTARTED $RELOADED
    # The installed version may be older than this script.
    for unit in mesos-backup.timer marathon-floating-address.path \
      marathon-floating-address.service; do
      if grep -q "/$unit\$" "$MANIFEST"; then
        systemctl disable --now --quiet "$unit"
      fi
    done
  fi
  remove_files <"$MANIFEST"
  rm -f "$MANIFEST.new"
  echo "${MANIFEST#"$ROOT"/}" | remove_files
  if has_systemd; then systemctl daemon-reload; fi
  echo "Removed Quorate. Its configuration in /etc and data in /var/lib remain."
}

case $* in
  "") action=install_quorate ;;
  --uninstall) action=uninstall_quorate ;;
  -h | --help) usage && exit ;;
  *) usage >&2 && exit 2 ;;
esac
case $ROOT in
  "") [ "$(id -u)" = 0 ] || die "run this as root" ;;
  /*) ;;
  *) ROOT=$PWD/$ROOT MANIFEST=$PWD/$MANIFEST ;;
esac
$action
