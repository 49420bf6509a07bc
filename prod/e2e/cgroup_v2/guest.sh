#!/bin/sh
# Runs inside the virtual machine of cgroup_v2_test.py, after checks.sh.

has_limits() {
  cgroup=$(echo "$HOLDER"/mesos-*/c-*[0-9a-f])
  [ "$(cat "$cgroup/memory.max" "$cgroup/cpu.weight" "$cgroup/pids.max" |
    xargs)" = "67108864 60 $(($(cat "$cgroup/../pids.max") / 2))" ]
}

# figure NAME: the integer part of a statistic of the only running task.
figure() {
  wget -qO- http://127.0.0.1:5051/monitor/statistics |
    sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"
}

at_least() { [ "$(figure "$1")" -ge "$2" ]; }

# The task prints the limits of its own cgroup. The memory includes the 32 MB of
# its executor.
sees_limits() {
  [ "$(xargs <"$1")" = "243269632 50000 100000 ready" ]
}

# cache CGROUP FILE: reads FILE into the page cache, on the account of CGROUP.
cache() {
  mkdir "$1"
  sh -c "echo 0 >$1/cgroup.procs; dd if=$2 of=/dev/null bs=1M"
}

cached_megabytes() { awk '$1 == "file" { print int($2 / 1048576) }' "$1/memory.stat"; }

check "only cgroup v2 is mounted" test -e /sys/fs/cgroup/cgroup.controllers

cd /test || exit
check "backend" ./isolation_test --gtest_filter='*/Cgroups'

systemctl start mesos-master mesos-agent
check "agent registers" await registered

execute greedy 'dd if=/dev/zero of=/dev/null bs=600M count=1'
check "out of memory" grep -q REASON_CONTAINER_LIMITATION_MEMORY /tmp/greedy
await no_containers

execute steady 'until [ -e /tmp/go ]; do sleep 1; done' &
await grep -q TASK_RUNNING /tmp/steady
check "limits are set" has_limits
systemctl daemon-reload
check "unit restarts with a live task" systemctl restart mesos-agent
await registered
check "limits survive" has_limits
touch /tmp/go
check "task survives" await grep -q TASK_FINISHED /tmp/steady
check "no cgroup is left" await no_containers

insmod /overlay.ko
docker-registry serve /registry.yml >/dev/null 2>&1 &
await wget -qO /dev/null http://127.0.0.1:5000/v2/
execute image 'sleep 1; dd if=/dev/zero of=/dev/null bs=600M count=1' \
  --docker_image=test/busybox:1
check "runc starts an image" grep -q TASK_RUNNING /tmp/image
check "image runs out of memory" grep -q LIMITATION_MEMORY /tmp/image
check "runc leaves no cgroup" await no_containers

# Files with holes fill the page cache, and take no room on the disk.
mesos-execute --master=127.0.0.1:5050 --name=measured --containerizer=docker \
  --docker_image=test/busybox:1 --resources='cpus:0.5;mem:200' --command='
    cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/cpu.max
    cd /mnt/mesos/sandbox
    truncate -s 100M holes && dd if=holes of=/dev/null bs=1M && echo ready
    until [ -e calm ]; do :; done; until [ -e go ]; do sleep 1; done' \
  >/tmp/measured 2>&1 &
await grep -q TASK_RUNNING /tmp/measured
sandbox=$(echo /var/lib/mesos-agent/slaves/*-S0/*/*/executors/measured/runs/latest)
await grep -q ready "$sandbox/stdout"
check "an image of type DOCKER has its limits" sees_limits "$sandbox/stdout"
check "its CPU time is reported" await at_least cpus_user_time_secs 3
check "its CPU quota is enforced" at_least cpus_nr_throttled 1
check "its memory is reported" at_least mem_total_bytes 100000000
touch "$sandbox/calm"
truncate -s 100M /control
truncate -s 2G /pressure
cache /sys/fs/cgroup/control /control
check "a control is cached" test "$(cached_megabytes /sys/fs/cgroup/control)" -ge 95
cache /sys/fs/cgroup/pressure /pressure
check "pressure evicts the control" \
  test "$(cached_megabytes /sys/fs/cgroup/control)" -le 50
check "memory.low protects the task" at_least mem_cache_bytes 100000000
wget -qO- http://127.0.0.1:5051/monitor/statistics
echo
touch "$sandbox/go"
check "the image finishes" await grep -q TASK_FINISHED /tmp/measured

execute victim 'sleep 1000' &
await grep -q TASK_RUNNING /tmp/victim
systemctl kill mesos-containers
check "killing the second unit ends tasks" await grep -q TASK_FAILED /tmp/victim
await systemctl --quiet is-active mesos-containers
execute again true
check "tasks run again" grep -q TASK_FINISHED /tmp/again

tail -n 20 /tmp/greedy /tmp/steady /tmp/image /tmp/measured /tmp/again \
  "$sandbox/stdout" /var/log/mesos-*.log
