"""Repeats the tests of protocols with the HAProxy of Debian 13."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from prod.e2e.harness import hosts
from prod.e2e.marathon_haproxy.protocols_test import ProtocolsTest
from prod.e2e.marathon_haproxy.streams_test import StreamsTest
from prod.e2e.packages import founded, support

__all__ = ["ProtocolsTest", "StreamsTest"]


def install_haproxy(directory):
    """Puts a copy on the PATH that uses the libraries of its own release."""
    layers = founded.layers_with_docker()[::-1]
    libraries = [path for layer in layers
                 for path in layer.glob("usr/lib/*-linux-gnu")]
    program = directory / "haproxy"
    subprocess.run(
        ["patchelf", "--force-rpath", "--output", program,
         "--set-rpath", ":".join(map(str, libraries)), "--set-interpreter",
         next(file for path in libraries for file in path.glob("ld-linux*")),
         layers[0] / "usr/sbin/haproxy"], check=True)
    os.environ["PATH"] = f"{directory}:{os.environ['PATH']}"
    assert b"version 3." in subprocess.check_output(["haproxy", "-v"])


if __name__ == "__main__":
    support.require_root()
    with tempfile.TemporaryDirectory() as scratch:
        install_haproxy(pathlib.Path(scratch))
        hosts.require()
        unittest.main()
