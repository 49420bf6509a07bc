#!/bin/sh
# Runs inside the virtual machine of cgroup_v2_test.py, after checks.sh.

# run NAME LIMIT COMMAND [ROLE]: runs a task of 32 MB. Prints to /tmp/NAME.
run() {
  mesos-execute --master=127.0.0.1:5050 --checkpoint --role="${4:-*}" --task='{
    "name": "'"$1"'", "task_id": {"value": "'"$1"'"}, "agent_id": {"value": ""},
    "command": {"value": "'"$3"'"}, "limits": {"mem": {"value": '"$2"'}},
    "resources": [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.1}},
      {"name": "mem", "type": "SCALAR", "scalar": {"value": 32}}]}' \
    >"/tmp/$1" 2>&1
}

of_all() { cat "$HOLDER"/mesos-*/"$1"; }
all_have() { [ "$(of_all "$1")" -ge "$2" ]; }
daemons() { systemctl show --property=MainPID --value mesos-master mesos-agent; }

echo 800 >/proc/sys/kernel/threads-max
systemctl start mesos-master mesos-agent
check "agent registers" await registered
before=$(daemons)
check "the master outweighs the containers" test \
  "$(cat "$HOLDER/../mesos-master.service/cpu.weight" "$HOLDER/cpu.weight" |
    xargs)" = "500 100"

run db 450 'cat /proc/self/oom_score_adj >/tmp/score; dd if=/dev/zero bs=400M count=1 | sleep 9999' &
check "the database has its memory" await all_have memory.current 419430400
total=$(awk '/MemTotal/ { print $2 }' /proc/meminfo)
check "memory is set aside" test $((total - $(of_all memory.max) / 1024)) -ge 262144
check "threads are set aside" test "$(of_all pids.max)" = 600
check "a task lacks the agent's protection" test "$(cat /tmp/score)" -ge 0

run leak '"Infinity"' 'dd if=/dev/zero of=/dev/null bs=350M count=1'
check "the smaller task without a limit is killed" \
  grep -q 'machine ran out of memory.*users: db 40' /tmp/leak
run stranger '"Infinity"' 'dd if=/dev/zero of=/dev/null bs=350M count=1' blog
check "another role does not learn the database's name" \
  grep -q 'users: a task of another role 40' /tmp/stranger
run greedy 64 'dd if=/dev/zero of=/dev/null bs=150M count=1'
check "a limit is blamed if it was reached" grep -q 'limit exceeded' /tmp/greedy

run forks '"Infinity"' '(while :; do sleep 9999 & done); exec sleep 9999' &
check "one task gets half of the threads" await all_have pids.current 300
run neighbour 64 true
check "another task still starts" grep -q TASK_FINISHED /tmp/neighbour
check "the first gets no more" test "$(of_all pids.current)" -lt 330
check "the database lives" test "$(grep -c TASK_FAILED /tmp/db)" = 0
check "the daemons live" test "$(daemons)" = "$before"

tail -n 12 /tmp/db /tmp/leak /tmp/greedy /tmp/forks /var/log/mesos-agent.log
