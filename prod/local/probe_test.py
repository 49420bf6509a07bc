"""The probe, in mount namespaces that lack what some containers lack."""

import subprocess
import unittest

from prod.e2e.harness import rights
from prod.local import probe


def cause(preparation="", wrapper=""):
    done = subprocess.run(
        ["unshare", "--mount", "sh", "-ec",
         f"{preparation}\n{wrapper} bash <prod/local/probe.sh -s containers"],
        stdout=subprocess.PIPE, text=True)
    return done.returncode, done.stdout.strip()


class ProbeTest(unittest.TestCase):
    def test_an_unknown_right_is_an_error_and_no_skip(self):
        self.assertRaises(subprocess.CalledProcessError, probe.why_no, "wings")

    @rights.needs("containers")
    def test_it_names_what_is_missing(self):
        self.assertEqual(cause(), (0, ""))
        for wrapper, expected in (
                ("--reuid=nobody", "this user is not root"),
                ("--bounding-set=-sys_admin", "root lacks CAP_SYS_ADMIN"),
                ("--bounding-set=-net_admin", "root lacks CAP_NET_ADMIN")):
            self.assertEqual(cause(wrapper="setpriv " + wrapper), (1, expected))
        self.assertEqual(cause("mount -n --bind -o ro /proc/sys /proc/sys"),
                         (1, "/proc/sys/net is read-only"))
        self.assertEqual(cause("mount -n -t tmpfs none /sys/fs/cgroup"),
                         (1, "/sys/fs/cgroup is read-only or empty"))
