# shellcheck shell=bash
# The part of ./dev that provides the system to build on: Debian's packages, or
# else the build container.

readonly PACKAGES=third_party/debian-packages.txt

# is_debian CODENAME_PATTERN
is_debian() { grep -qsE "^VERSION_CODENAME=($1)$" /etc/os-release; }

# unsupported REASON
unsupported() {
  say "./dev: $1"
  say "Install Docker or Podman, and ./dev will run in a container of Debian 12."
  say "What ./dev package builds there runs on any Linux with glibc 2.36 or later."
  exit 1
}

# needs_container COMMAND. Without an engine, another system with apt may still
# have the packages.
needs_container() {
  case ${QUORATE_CONTAINER:-} in
    none) return 1 ;;
    docker | podman) return 0 ;;
    '') ;;
    *) die "QUORATE_CONTAINER is '$QUORATE_CONTAINER'; set it to docker, podman or none" ;;
  esac
  case $1 in
    package | release) ! is_debian bookworm ;;
    *) ! is_debian 'bookworm|trixie' ;;
  esac && { command -v docker || command -v podman; } >/dev/null
}

# enter_container COMMAND ARGUMENT... The container has no keyring, so it gets a
# copy of the user's --key, which keeps its passphrase, for this one command.
enter_container() {
  local word previous="" key="" copy
  for word; do
    case "$previous $word" in
      *" --key="*) key=${word#--key=} ;;
      "--key "*) key=$word ;;
    esac
    previous=$word
  done
  [ -n "$key" ] || exec .devcontainer/enter.sh ./dev "$@"
  mkdir -p .cache
  copy=$(mktemp .cache/key.XXXXXX)
  # shellcheck disable=SC2064 # the variable is local
  trap "rm -f $copy" EXIT
  if ! gpg --export-secret-keys -- "$key" >"$copy" || [ ! -s "$copy" ]; then
    die "GnuPG has no signing key '$key'; make one with" \
      "gpg --quick-generate-key '$key' ed25519 sign never"
  fi
  .devcontainer/enter.sh env "QUORATE_KEY_COPY=$copy" ./dev "$@"
}

# Inside the container, imports that copy into a keyring in memory.
import_key_copy() {
  [ -n "${QUORATE_KEY_COPY:-}" ] || return 0
  need package
  GNUPGHOME=$(mktemp -d /dev/shm/keyring.XXXXXX)
  GPG_TTY=$(tty) || GPG_TTY=""
  export GNUPGHOME GPG_TTY
  trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
  gpg --batch --quiet --import "$QUORATE_KEY_COPY"
}

# packages GROUP...: the names in these groups of the list.
packages() {
  awk -v groups=" $* " 'index(groups, " " $1 " ") && NF > 1 { print $2 }' \
    "$PACKAGES"
}

as_root() {
  if [ "$(id -u)" = 0 ]; then
    "$@"
  elif command -v sudo >/dev/null; then
    sudo "$@"
  else
    die "needs root or sudo for: $*"
  fi
}

# Names of the installed packages, and of what they provide: a newer nodejs
# than Debian's, for example, contains npm.
installed_packages() {
  dpkg-query -W -f '${db:Status-Status} ${Package}, ${Provides}\n' |
    sed -n -e 's/ ([^)]*)//g' -e 's/^installed //p' | tr -s ', ' '\n' | sort -u
}

# need GROUP...: installs what is missing of these groups.
need() {
  command -v dpkg-query >/dev/null ||
    unsupported "the build needs Debian's packages, and this system has no dpkg."
  local missing
  mapfile -t missing < <(
    comm -23 <(packages "$@" | sort -u) <(installed_packages)
  )
  [ ${#missing[@]} = 0 ] || install "${missing[@]}"
}

# units STATE_PATTERN: the names of systemd's unit files, without templates.
units() {
  systemctl list-unit-files --no-legend |
    awk -v states="^($1)$" '$1 !~ /@[.]/ && $2 ~ states { print $1 }' | sort
}

# disable_new_units KNOWN: only the programs of our packages are needed. Their
# services would take well-known ports, or become this machine's resolver.
disable_new_units() {
  local enabled new now=()
  enabled=$(units enabled)
  mapfile -t new < <(comm -13 <(echo "$1") <(echo "$enabled") | sed '/^$/d')
  [ ${#new[@]} != 0 ] || return 0
  if systemctl show --property=Version >/dev/null 2>&1; then now=(--now); fi
  say "Disabling the services that came with them: ${new[*]}"
  as_root systemctl disable "${now[@]}" "${new[@]}" >&2
}

install() {
  local name known="" own="" status=0
  if command -v systemctl >/dev/null; then
    known=$(units '.*') own=$(units 'enabled|disabled|static|linked|generated')
  fi
  for name in "$@"; do
    # Debian's package would enable and start a unit of that name.
    if grep -qxF "$name.service" <<<"$own"; then
      die "needs Debian's package $name, which could disturb this machine's" \
        "own $name.service; install the package yourself"
    fi
  done
  say "Installing $# Debian packages: $*"
  is_debian 'bookworm|trixie' ||
    say "Warning: this is not Debian 12 or 13, and some packages may be missing."
  local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -q
    -o DPkg::Lock::Timeout=600)
  as_root "${apt[@]}" update >&2
  as_root "${apt[@]}" install -y --no-install-recommends "$@" >&2 || status=$?
  [ -z "$known" ] || disable_new_units "$known"
  [ "$status" != 0 ] || return 0
  is_debian 'bookworm|trixie' ||
    unsupported "cannot install these packages on this system."
  exit 1
}
