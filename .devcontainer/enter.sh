#!/bin/bash
# Runs a command, or a shell, in this checkout's build container. The container
# ends with its last command, unless a cluster runs there. Its cache is a volume
# that stays. This must also work in the bash 3.2 of macOS.
#
# usage: enter.sh [COMMAND [ARGUMENT...]]
#
#   QUORATE_CONTAINER        docker or podman; by default the first that exists
#   QUORATE_CONTAINER_BASE   the image of Debian 12 to build on
#   QUORATE_CONTAINER_FLAGS  further flags for a new container: --privileged
#   QUORATE_CONTAINER_PORTS  the ports to show on this host's loopback address
set -eo pipefail
cd "$(dirname "$0")/.."

readonly INSIDE=/quorate/.devcontainer/inside.sh
readonly PORTS=${QUORATE_CONTAINER_PORTS-4400 5050 5051 5052 5053 5054 8000 8080 8800}
name=quorate-$(pwd -P | cksum | cut -d' ' -f1)
engine=${QUORATE_CONTAINER:-$(command -v docker || command -v podman || true)}

die() {
  echo "enter.sh: $*" >&2
  exit 1
}

create() {
  local port flags relayed=() quiet=()
  read -r -a flags <<<"$QUORATE_CONTAINER_FLAGS"
  for port in $PORTS; do
    if (: <>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
      echo "Port $port is in use on this host, so it does not lead to the container." >&2
    else
      flags+=("--publish=127.0.0.1:$port:$port") relayed+=("$port")
    fi
  done
  echo "Preparing the build container. Installing its packages takes minutes." >&2
  if "$engine" image inspect "$name" >/dev/null 2>&1; then quiet=(--quiet); fi
  "$engine" build "${quiet[@]}" --tag="$name" --file=.devcontainer/Dockerfile \
    --build-arg="BASE=${QUORATE_CONTAINER_BASE:-debian:12}" third_party >&2 </dev/null
  # SELinux would otherwise keep the container from reading the checkout.
  "$engine" run --detach --name="$name" --security-opt=label=disable \
    --volume="$PWD:/quorate" --volume="$name-cache:/cache" "${flags[@]}" \
    "$name" "$INSIDE" serve "${relayed[@]}" >/dev/null
}

command -v "$engine" >/dev/null ||
  die "the build container needs ${engine:-Docker or Podman}; install it"
said=$("$engine" ps 2>&1) ||
  die "$engine does not work for this user; start it, or get access to it: $said"
case $("$engine" container inspect --format='{{.State.Running}}' "$name" 2>/dev/null) in
  true) ;;
  false) "$engine" rm "$name" >/dev/null && create ;;
  *) create ;;
esac

terminal=()
if [ -t 0 ] && [ -t 1 ]; then terminal=(--tty); fi
[ $# != 0 ] || set -- bash
status=0
"$engine" exec --interactive "${terminal[@]}" "$name" "$INSIDE" run "$@" || status=$?
if "$engine" exec "$name" "$INSIDE" is-idle; then
  "$engine" rm --force "$name" >/dev/null
elif [ "$1 $2 $status" = "./dev up 0" ]; then
  echo "The cluster is in the build container. For those commands, first run"
  echo "      .devcontainer/enter.sh"
fi
exit "$status"
