#!/bin/sh
# Runs after checks.sh, in a guest that installs crun while a task runs in runc.
# shellcheck disable=SC2016

# start NAME COMMAND_JSON [CONTAINER_FIELDS [DOCKER_FIELDS]]: prints to /tmp/NAME.
start() {
  mesos-execute --master=127.0.0.1:5050 --checkpoint --task='{
    "name": "'"$1"'", "task_id": {"value": "'"$1"'"}, "command": '"$2"',
    "resources": [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.4}},
                  {"name": "mem", "type": "SCALAR", "scalar": {"value": 32}}],
    "container": {'"$3"' "type": "DOCKER",
                  "docker": {'"$4"' "image": "test/busybox:1"}}}' >"/tmp/$1" 2>&1 &
  await grep -Eq 'TASK_(RUNNING|FAILED|ERROR)' "/tmp/$1"
}

# prints TEXT ARGUMENT...: whether the output of `mesos exec` contains TEXT.
prints() {
  text=$1
  shift
  mesos exec "$@" >/tmp/printed 2>&1
  cat /tmp/printed
  grep -q "$text" /tmp/printed
}

# is_entered_directly NAME: and the process is confined like the task.
is_entered_directly() {
  prints '^mesos-init ' "$1" /proc/self/exe --version && prints '^same' "$1" sh -c '
    show() {
      cat "$1/cgroup" "$1/limits"
      readlink "$1/ns/cgroup"
      grep -E "^(Cap|Seccomp|NoNew|Uid|Gid)" "$1/status"
    }
    show /proc/self >/tmp/own; show /proc/1 | diff - /tmp/own && echo same'
}

# ends_with NAME TEXT
ends_with() {
  await grep -Eq 'TASK_(FINISHED|FAILED|ERROR)' "/tmp/$1"
  cat "/tmp/$1"
  grep -q "$2" "/tmp/$1"
}

restart_agent() { systemctl restart mesos-agent && await registered; }
crun_has() { [ "$(find /run -path '*/crun-*/status' | wc -l)" = "$1" ]; }
no_bundles() { [ -z "$(ls /var/lib/mesos-agent/provisioner/bundles)" ]; }

export MESOS_MASTER=127.0.0.1:5050
insmod /overlay.ko
docker-registry serve /registry.yml >/dev/null 2>&1 &
systemctl start mesos-master mesos-agent
await wget -qO /dev/null http://127.0.0.1:5000/v2/
await registered
start old '{"value": "sleep 10000; exit 3"}'
mv /crun /usr/bin/crun
restart_agent
mkdir -p /data/below
mount -t tmpfs none /data/below
start new '{"value": "sleep 10000; exit 3"}' \
  '"volumes": [{"host_path": "/data", "container_path": "/data", "mode": "RO"}],'
check "crun runs the new task" crun_has 1
check "both are inside the agent's cgroups" \
  test "$(grep -l . "$HOLDER"/mesos-*/c-*/runc-*/cgroup.procs | wc -l)" = 2
check "the old task keeps runc" prints inside old echo inside
check "runc's task is entered without it" is_entered_directly old
check "crun's task is entered without it" is_entered_directly new
check "the limits are visible" prints 67108864 new cat /sys/fs/cgroup/memory.max
check "seccomp applies" prints 'Seccomp:.2' new grep Seccomp: /proc/1/status
check "devices are closed" prints 'not permitted' new \
  sh -c 'mknod /dev/disk b 259 0; head -c1 /dev/disk'
check "a volume is read-only throughout" prints Read-only new touch /data/below/x
check "a terminal works" prints /dev/pts/ -t new tty

mesos exec old killall sleep
check "runc's exit status arrives" ends_with old 'status 3'
start greedy '{"value": "dd if=/dev/zero of=/dev/null bs=600M count=1"}'
check "out of memory" ends_with greedy LIMITATION_MEMORY
start clash '{"value": "true"}' \
  '"volumes": [{"host_path": "/data", "container_path": "/bin/busybox", "mode": "RO"}],'
check "crun's error is reported" grep -qi 'not a directory' /tmp/clash
start locked '{"value": "! touch /tmp/x && touch /t/x && test $(id -u) = 101"}' '' \
  '"network": "NONE", "parameters": [{"key": "read-only", "value": "true"},
    {"key": "tmpfs", "value": "/t"}, {"key": "user", "value": "101"}],'
check "Docker's parameters apply" ends_with locked TASK_FINISHED
start privileged '{"value": "head -c1 /dev/nvme0n1"}' '' '"privileged": true,'
check "a privileged task has devices" ends_with privileged TASK_FINISHED
mesos-execute --master=127.0.0.1:5050 --task_group='{"tasks": [{
  "name": "pod", "task_id": {"value": "pod"}, "command": {"value": "touch x"},
  "resources": [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.4}},
                {"name": "mem", "type": "SCALAR", "scalar": {"value": 32}}],
  "container": {"type": "MESOS", "mesos": {"image": {"type": "DOCKER",
    "docker": {"name": "test/busybox:1"}}}}}]}' >/tmp/pod 2>&1
check "a pod runs" grep -q TASK_FINISHED /tmp/pod

echo MESOS_OCI_RUNTIME=runc >>/etc/default/mesos-agent
restart_agent
mesos exec new killall sleep
check "the new task keeps crun" ends_with new 'status 3'
check "no cgroup is left" await no_containers
check "no bundle is left" await no_bundles
check "crun keeps no state" crun_has 0

tail -n 30 /tmp/clash /tmp/pod /var/log/mesos-agent.log
