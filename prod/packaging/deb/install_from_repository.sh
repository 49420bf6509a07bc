#!/bin/sh
# Adds Quorate's apt repository to this host, and installs from it. As root:
#
#     curl -fsS URL/install.sh | sh -s URL [PACKAGE...]
#
# URL is the directory of this script. The default package is quorate-all.
set -eu

# The public key of the repository. apt accepts only what this key has signed.
KEY='@KEY@'
KEYRING=/etc/apt/keyrings/quorate.gpg
SOURCES=/etc/apt/sources.list.d/quorate.list

die() {
  echo "install.sh: $*" >&2
  exit 1
}

# write_source URL KEYRING LIST
write_source() {
  mkdir -p "${2%/*}" "${3%/*}"
  echo "$KEY" | base64 -d >"$2"
  printf 'deb [signed-by=%s] %s ./\n' "$2" "$1" >"$3"
}

# check_repository URL PACKAGE...: reads the index without changing the host,
# because a wrong source would make every later `apt-get update` fail.
check_repository() {
  trial=$(mktemp -d)
  trap 'rm -r "$trial"' EXIT
  chmod 755 "$trial" # apt downloads as a user of its own.
  mkdir "$trial/lists"
  write_source "$1" "$trial/key.gpg" "$trial/sources.list"
  cat >"$trial/apt.conf" <<END
Dir::Etc::SourceList "$trial/sources.list";
Dir::Etc::SourceParts "-";
Dir::State::Lists "$trial/lists";
Dir::Cache "$trial";
END
  apt-get -c "$trial/apt.conf" -qq update --error-on=any ||
    die "$1 has no repository that this script's key has signed. Give the URL" \
      "of the directory that has install.sh. Nothing was changed."
  shift
  # Only `quorate` shows whether there are programs for this architecture.
  for package in quorate "$@"; do
    apt-cache -c "$trial/apt.conf" madison "${package%%=*}" | grep -q . ||
      die "the repository has no package $package for" \
        "$(dpkg --print-architecture). Nothing was changed."
  done
}

# A new cloud server may be updating them itself, and apt does not wait for that
# lock.
update_lists() {
  for _ in $(seq 120); do
    said=$(LC_ALL=C apt-get -q update 2>&1) && echo "$said" && return
    case $said in *"Could not get lock"*) ;; *) break ;; esac
    echo "Waiting for another apt to update its lists."
    sleep 5
  done
  die "apt-get update has failed: $said"
}

# Images and networks need the recommended packages. Changed settings stay.
install_packages() {
  DEBIAN_FRONTEND=noninteractive apt-get -q install -y --install-recommends \
    -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confold "$@"
}

main() {
  case ${1:-} in
    *[[:space:]\#]*) die "write a space in the URL as %20, and # as %23" ;;
    http://?* | https://?* | file:/*) url=${1%/} ;;
    *) die "give the repository's URL: sh install.sh URL [PACKAGE...]" ;;
  esac
  shift
  [ $# != 0 ] || set -- quorate-all
  [ "$(id -u)" = 0 ] || die "installing needs root; run this with sudo"
  command -v apt-get >/dev/null ||
    die "this host has no apt. Install the tarball for $(uname -m) instead," \
      "whose name is in $url/SHA256SUMS"
  umask 022
  check_repository "$url" "$@"
  write_source "$url" "$KEYRING" "$SOURCES"
  update_lists
  install_packages "$@"
  echo
  echo "Quorate is installed. \`mesos init\` starts a cluster on this host, and"
  echo "prints the \`mesos join\` command for further hosts."
}

# This is the last line, so a download that breaks off runs nothing. The script
# may be the shell's standard input, which apt must not read.
main "$@" </dev/null
