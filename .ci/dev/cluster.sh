# shellcheck shell=bash
# The part of ./dev that starts and stops the local cluster. The build is always
# the user's; only these steps go through sudo, and only if they must.

readonly CLUSTER=.local
readonly PROBE=prod/local/probe.sh
cluster_sudo=()
cluster_flags=()

cluster() {
  "${cluster_sudo[@]}" python3 -B -m prod.local.cluster --folder="$CLUSTER" \
    "${cluster_flags[@]}" "$@"
}

use_sudo() {
  cluster_sudo=(as_root)
  cluster_flags=("--for-user=$(id -u):$(id -g)")
}

cluster_is_roots() {
  local path
  for path in "$CLUSTER" "$CLUSTER/layout.json"; do
    if [ -e "$path" ] && [ ! -w "$path" ]; then return 0; fi
  done
  return 1
}

# Decides who runs the demo: root if root can run containers, or else this user.
choose_demos_user() {
  local cause
  if cause=$("$PROBE" containers); then return; fi
  if [ "$(id -u)" != 0 ] && command -v sudo >/dev/null; then
    if [ -e "$CLUSTER/layout.json" ]; then
      cause="this cluster was started without root, which ./dev down --wipe undoes"
    else
      say "Containers need root. If sudo allows them, it starts and stops the cluster."
      if cause=$(sudo "$PROBE" containers); then
        use_sudo
        return
      fi
      cause=${cause:-sudo does not give this user root}
    fi
  fi
  say "The demo will run without containers, because $cause."
  cluster_flags=("--obstacle=$cause")
}

cmd_up() {
  local argument demo=false
  for argument in "$@"; do
    case $argument in
      -h | --help) cluster up --help && return ;;
      --demo) demo=true ;;
    esac
  done
  if cluster_is_roots; then
    use_sudo
  elif $demo; then
    choose_demos_user
  fi
  # Without --binaries, these calls check the arguments and the ports. What the
  # first one says of the network may change with the packages.
  if command -v python3 >/dev/null; then cluster up "$@" >/dev/null; fi
  need_bazel cluster containers
  cluster up "$@"
  build_programs //prod:cluster_programs
  local binaries
  binaries=$(bazel_binaries)/prod
  cluster --binaries="$binaries" up "$@"
  # The demo's closing text stays the last on the screen.
  if $demo; then return; fi
  say
  say "The cluster is ready. Building \`mesos simulate\` and mesos-local;" \
    "Ctrl-C skips that."
  bazel build --noshow_progress --show_result=0 --ui_event_filters=-info \
    //prod:all_programs
  "${cluster_sudo[@]}" /usr/bin/install "$binaries/mesos-simulate" "$CLUSTER/bin"
}

cmd_down() {
  if cluster_is_roots; then use_sudo; fi
  cluster down "$@"
}
