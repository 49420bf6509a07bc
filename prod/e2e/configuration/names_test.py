"""Masters that are given by name, while their records change.

Each daemon has a mount namespace in which the test's hosts file is the only
name service.
"""

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true, free_base_port

MOUNT = ('mount --bind hosts /etc/hosts && '
         'mount --bind nsswitch.conf /etc/nsswitch.conf && exec "$@"')
PRIVATE_NAMES = ("unshare", "--mount", "sh", "-c", MOUNT, "sh")


@rights.needs("mounts")
class NamesTest(DaemonTest):
    def setUp(self):
        super().setUp()
        self.write("nsswitch.conf", b"hosts: files\npasswd: files\n")
        self.set_records()

    def set_records(self, **addresses):
        self.write("hosts", "".join(
            f"{ip} {name}\n" for name, ip in addresses.items()).encode())

    def test_a_retired_record_does_not_cost_the_quorum(self):
        base = free_base_port(3)
        names = ",".join(f"m{i}:{base + i}" for i in range(3))

        def start(i):
            return self.master(f"--masters={names}", port=base + i,
                               wrapper=PRIVATE_NAMES)

        def await_leader(masters):
            await_true("a master leads", lambda: any(
                "leading, in epoch" in master.log() for master in masters))

        # The log forms only when the late record has been found.
        self.set_records(m0=HOST, m1=HOST)
        masters = [start(0), start(1)]
        for master in masters:
            master.await_log("cannot resolve master 'm2'")
        self.set_records(m0=HOST, m1=HOST, m2=HOST)
        masters.append(start(2))
        masters[0].await_log(f"master 'm2' now resolves to {HOST}")
        await_leader(masters)

        for master in masters:
            master.stop()
        self.set_records(m0=HOST, m1=HOST)
        await_leader([start(0), start(1)])
        self.agent(f"--master={names}", wrapper=PRIVATE_NAMES).await_log(
            "registered as")

    def test_an_agent_follows_the_record_of_its_only_master(self):
        master = self.master()
        agent = self.agent(f"--master=m:{master.port}", wrapper=PRIVATE_NAMES)
        agent.await_log(f"waiting for a leading master among 'm:{master.port}'")
        self.set_records(m="127.0.0.9")
        agent.await_log("master 'm' now resolves to 127.0.0.9")
        self.set_records(m=HOST)
        agent.await_log("registered as")
