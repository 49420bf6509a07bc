"""Runs the contract of io::Units against systemd, on a machine of its own."""

import pathlib
import re
import subprocess
import unittest

from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, machine, support

SUITE = pathlib.Path("prod/cmd/mesos/local_host/linux_host_test")
UNIT = """[Service]
ExecStart=/bin/sleep infinity
[Install]
WantedBy=multi-user.target
"""


def libraries_of(program):
    listed = subprocess.run(["ldd", program], capture_output=True, text=True,
                            check=True).stdout
    return [pathlib.Path(path) for path in re.findall(r"=> (\S+)", listed)
            if not re.search(r"/lib[cm]\.so", path)]


class UnitsContractTest(unittest.TestCase):
    def test_systemd_keeps_the_contract(self):
        support.require_root()
        layers = debian_trees.tree("without images")
        hosts.require()
        network = hosts.Network()
        self.addCleanup(network.close)
        directory = self.enterContext(debian_trees.scratch_directory())
        host = machine.Machine("host1", layers, directory / "host1")
        self.addCleanup(host.close)
        host.upload([SUITE, *libraries_of(SUITE)])
        (host.root / "etc/systemd/system/contract.service").write_text(UNIT)
        host.boot(network.host(host.name, "10.0.0.1").path)
        self.assertIn("[  PASSED  ] 3 tests", host.run(
            "LD_LIBRARY_PATH=/root CONTRACT_UNIT=contract "
            f"./{SUITE.name} --gtest_filter='*UnitsContract*'"))
