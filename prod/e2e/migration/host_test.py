"""A systemd host leaves Mesos' package and returns, by the printed commands.

Both clusters run on that host too, from an unpacked package.
"""

import json
import time
import unittest

from prod.e2e.migration import mesos_package
from prod.e2e.migration.mesos_package import PREFIX
from prod.e2e.packages import founded, support
from prod.e2e.packages.support import eventually

OLD, NEW = 6050, 7050
DAEMONS = r"""
programs=%s/usr/libexec/quorate
for port in %d %d; do
  systemd-run -u master$port $programs/mesos-master --ip=127.0.0.1 \
    --port=$port --work_dir=/srv/master$port --allocation_interval=50ms
  systemd-run -u marathon$port $programs/marathon --config_dir= \
    --master=127.0.0.1:$port --work_dir=/srv/marathon$port \
    --http_address=127.0.0.1 --hostname=127.0.0.1 --http_port=$((port + 1))
done
systemd-run -u spare $programs/mesos-agent --master=127.0.0.1:$port \
  --ip=127.0.0.1 --port=5052 --hostname=spare --work_dir=/srv/spare \
  --runtime_dir=/run/spare
""" % (PREFIX, OLD, NEW)
INSTALL = """
rm -rf /etc/apt/sources.list* /var/lib/apt/lists/*
echo 'deb [trusted=yes] file:/srv/apt ./' > /etc/apt/sources.list
cd /srv/apt
{ dpkg-deb -f *.deb; echo Filename: ./*.deb; stat -c 'Size: %s' *.deb
  echo SHA256: $(sha256sum < *.deb | cut -c-64); } > Packages
apt-get update
apt-get install -y mesos
systemctl disable mesos-master
"""
SETTINGS = f"""MASTER=127.0.0.1:{OLD}
IP=127.0.0.1
ISOLATION=posix/cpu,posix/mem
MESOS_HOSTNAME=node1
export MESOS_ATTRIBUTES=zone:z1
export MESOS_GC_DELAY=2days
"""
DATABASE = {
    "id": "/db/store", "cpus": 0.01, "mem": 16, "role": "db",
    "cmd": "echo start >> data/starts; exec sleep 6000",
    "labels": {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "0"},
    "container": {"type": "MESOS", "volumes": [
        {"containerPath": "data", "mode": "RW", "persistent": {"size": 8}}]}}
SNAPSHOT = r"""
find /etc -path '*mesos*' -o -path '*quorate*' | sort | while read -r path; do
  stat -c '%N %a' "$path"; [ ! -f "$path" ] || cat "$path"
done
cat /usr/sbin/mesos-* /lib/systemd/system/mesos-*
dpkg-query -W -f '${Package} ${Status}\n' | grep -e mesos -e quorate
systemctl list-units --plain --no-legend --state=active 'mesos*' | cut -d' ' -f1
"""


class HostTest(unittest.TestCase):
    def start(self, word):
        site = self.enterContext(founded.Site())
        self.host = site.boot(1, [])
        self.host.upload([each for each in support.packages()
                          if each.name.startswith(("quorate_", "quorate-mar"))])
        self.host.upload([mesos_package.build(site.directory, word)],
                         "/srv/apt")
        self.host.run(f"for each in *.deb; do dpkg-deb -x $each {PREFIX}; done"
                      + DAEMONS + INSTALL)
        (self.host.root / f"etc/default/mesos-{word}").write_text(SETTINGS)
        founded.write(self.host, {"db.json": json.dumps(DATABASE)})
        self.host.run("echo ULIMIT= >> /etc/default/mesos; "
                      "systemctl start mesos-slave")
        eventually(lambda: self.mesos(OLD, "deploy db.json"))
        self.mesos(OLD, "export old.jsonl")
        self.starts = 1
        self.keep_the_settings()
        self.before = self.host.run(SNAPSHOT)

    def operate(self, script):
        return self.host.run(f"PATH={PREFIX}/usr/bin:$PATH\n{script}")

    def mesos(self, port, command):
        return self.operate(f"mesos {command} --master=127.0.0.1:{port} "
                            f"--marathon=127.0.0.1:{port + 1}")

    def paste(self, commands):
        founded.run(self.host, " &&\n".join(commands) + " || exit")

    def follow(self, flags="", until="no step has this text", check=True):
        """Returns the step `until` without taking it, or else the last one."""
        deadline = time.monotonic() + 300
        while True:
            step = json.loads(eventually(lambda: self.mesos(
                NEW, "migrate status old.jsonl --json " + flags), 20))["next"]
            if step["done"] or until in step["description"]:
                return step
            self.assertLess(time.monotonic(), deadline, step)
            if step["checks"] and check:
                self.paste(step["checks"])
            if step["host"]:
                self.paste(step["commands"])
            elif step["commands"]:
                self.operate(" &&\n".join(step["commands"]) + " || exit")
            else:
                time.sleep(0.3)

    def keep_the_settings(self):
        """The check names four lost settings, and its advice keeps them."""
        checks = self.follow(until="outage begins")["checks"]
        output = founded.run(self.host, "! { %s; }" % " && ".join(checks))
        remedies = [line for line in output.splitlines()
                    if line.startswith("printf")]
        self.assertEqual([line.rpartition("/")[2] for line in remedies],
                         ["attributes", "gc_delay", "ip", "isolation"])
        self.paste(remedies)
        self.follow("--back")

    def await_one_more_start(self):
        self.starts += 1
        eventually(lambda: self.assertEqual(
            self.host.run("cat /var/lib/mesos/volumes/roles/db/*/starts"),
            "start\n" * self.starts))

    def move(self):
        self.follow()
        self.await_one_more_start()
        flags = json.loads(self.host.run("curl -fsS 127.0.0.1:5051/flags"))
        self.assertEqual(
            [flags["flags"][name] for name in ("attributes", "gc_delay")],
            ["zone:z1", "2days"])

    def go_back(self):
        self.follow("--back")
        self.await_one_more_start()
        self.maxDiff = None
        self.assertEqual(self.host.run(SNAPSHOT), self.before)

    def test_mesospheres_package_returns_from_every_state(self):
        self.start("slave")
        self.move()
        self.go_back()
        # The move stops before its first command, and after the installation.
        for done in 0, 3:
            commands = self.follow(until="Replace the agent",
                                   check=False)["commands"]
            self.paste(["true", *commands[:done]])
            self.go_back()
        # The return stops after Mesos is installed, and is then run twice.
        self.move()
        commands = self.follow("--back", until="Give the agent")["commands"]
        self.paste(commands[:5])
        self.paste(commands)
        self.paste(commands)
        self.go_back()

    def test_apaches_package_returns_while_quorate_is_down(self):
        self.start("agent")
        self.move()
        self.host.run(f"systemctl stop marathon{NEW} master{NEW}")
        self.assertIn("# Quorate cannot be read",
                      self.mesos(NEW, "migrate status old.jsonl --back"))
        self.go_back()

    def test_a_host_without_saved_settings_returns(self):
        self.start("slave")
        self.move()
        self.host.run("rm -r /var/lib/quorate-move")
        self.follow("--back")
        self.await_one_more_start()
        self.assertEqual(
            self.host.run("systemctl is-enabled mesos-{master,slave}"),
            "disabled\nenabled\n")


if __name__ == "__main__":
    unittest.main()
