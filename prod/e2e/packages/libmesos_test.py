"""Unpacks the packages beside one that has libmesos, in both orders."""

import pathlib
import subprocess
import tempfile
import unittest

from prod.packaging.deb import testing
from prod.e2e.packages import support

LIBRARY = "usr/lib/libmesos.so"
# The files that Mesos' package shares with ours.
SHARED = ("usr/sbin/mesos-master", "usr/sbin/mesos-slave", "usr/bin/mesos",
          "usr/bin/mesos-execute", "lib/systemd/system/mesos-master.service",
          "lib/systemd/system/mesos-slave.service")
CONTENT = b"Apache Mesos"


def dpkg(root, *arguments):
    (root / "var/lib/dpkg").mkdir(parents=True, exist_ok=True)
    subprocess.run(["dpkg", f"--root={root}", f"--log={root}/log",
                    "--force-not-root", "--force-bad-path",
                    # The root has no shell. The preinst honours DPKG_ROOT.
                    "--force-script-chrootless", *arguments], check=True)


class LibmesosTest(unittest.TestCase):
    def test_the_library_stays_and_our_programs_take_precedence(self):
        directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        ours = support.packages()
        mesos = testing.stand_in_package(
            directory, "mesos", "1.11.0",
            dict.fromkeys((LIBRARY, *SHARED), CONTENT))
        orders = {"first": [mesos, *ours], "last": [*ours, mesos]}
        for name, order in orders.items():
            with self.subTest(mesos=name):
                root = directory / name
                for package in order:
                    dpkg(root, "--unpack", package)
                self.assertEqual((root / LIBRARY).read_bytes(), CONTENT)
                for path in SHARED:
                    self.assertNotEqual((root / path).read_bytes(), CONTENT)


if __name__ == "__main__":
    unittest.main()
