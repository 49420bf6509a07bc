// A follower runs each build through one of these scripts, as the first process
// of new PID and mount namespaces. When the command is killed, the kernel
// therefore ends every step and daemon, and removes their mounts.
//
// The arguments are the builder's command line. Standard input has the registry
// logins, which thus are in no file, and which no step inherits.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_BUILD_SCRIPTS_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_BUILD_SCRIPTS_H_

namespace quorate::prod {

inline constexpr char kBuildahScript[] = R"sh(
exec 3<&0 </dev/null
export REGISTRY_AUTH_FILE=/proc/1/fd/3
# A step that was killed has left its empty cgroups.
for each in "$STORE"/runc/*; do
  [ ! -d "$each" ] ||
    "${BUILDAH_RUNTIME:-runc}" --root="$STORE/runc" delete "${each##*/}" ||
    rm -r "$each"
done
("$@" 3<&-)
exit
)sh";

// Starts a Docker daemon that shares nothing with the host's, and saves the
// image to $ARCHIVE. Docker ignores --memory, so the steps get a cgroup with
// limits.
inline constexpr char kDockerScript[] = R"sh(
exec 3<&0 </dev/null
if grep -q docker0: /proc/net/dev; then
  echo "a second Docker would remove docker0; enable the cluster's network" >&2
  exit 1
fi
for each in /run/docker /run/containerd /run/runc; do
  mkdir -p $each
  mount -t tmpfs -o mode=700 tmpfs $each
done
export DOCKER_CONFIG=/run/docker/client DOCKER_HOST=unix:///run/docker/socket
mkdir $DOCKER_CONFIG
ln -s /proc/1/fd/3 $DOCKER_CONFIG/config.json
printf %s "$DAEMON_JSON" >/run/docker/daemon.json
# The daemon trusts the authorities of the agents, beside those of Docker.
mkdir -p /etc/docker /run/docker/etc/certs.d
for each in /etc/docker/certs.d /etc/containers/certs.d; do
  [ ! -d $each ] || cp -RL $each /run/docker/etc
done
mount --bind /run/docker/etc /etc/docker

root=/sys/fs/cgroup
limit() { mkdir -p "$root/$1/$CGROUP"; echo "$3" >"$root/$1/$CGROUP/$2"; }
if [ -e $root/cgroup.controllers ]; then
  echo +cpu +memory >$root/cgroup.subtree_control
  limit . memory.max "${MEMORY:-max}"
  limit . cpu.max "${CPU_QUOTA:-max}"
else
  limit memory memory.limit_in_bytes "${MEMORY:--1}"
  limit cpu cpu.cfs_quota_us "${CPU_QUOTA:--1}"
fi

dockerd --config-file=/run/docker/daemon.json --host=$DOCKER_HOST \
  --data-root="$STORE/docker" --exec-root=/run/docker --pidfile=/run/docker/pid \
  --userland-proxy=false \
  --bridge=none --iptables=false --ip6tables=false --ip-forward=false \
  --exec-opt=native.cgroupdriver=cgroupfs --cgroup-parent="/$CGROUP" \
  >"$STORE/dockerd.log" 2>&1 3<&- &
daemon=$!
finish() {
  kill $daemon 2>/dev/null && wait $daemon || tail -n 5 "$STORE/dockerd.log" >&2
  for each in $root/"$CGROUP" $root/*/"$CGROUP"; do
    [ ! -d "$each" ] || find "$each" -depth -type d -delete || break
  done
}
trap finish EXIT
until [ -S /run/docker/socket ] && "$1" version >/dev/null 2>&1; do
  kill -0 $daemon 2>/dev/null
  sleep 0.1
done
"$1" image prune --force >/dev/null
"$1" builder prune --force --keep-storage=2gb >/dev/null
"$@"
"$1" save --output="$ARCHIVE" "$IMAGE"
)sh";

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_BUILD_SCRIPTS_H_
