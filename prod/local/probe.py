"""What this machine allows this user. probe.sh has the rights and the trials,
because ./dev asks before Python is installed."""

import pathlib
import subprocess

_SCRIPT = pathlib.Path(__file__).absolute().with_name("probe.sh")


def why_no(right: str) -> str:
    """Returns why that right is missing, or "" if it is not."""
    done = subprocess.run([_SCRIPT, right], stdout=subprocess.PIPE, text=True)
    if done.returncode != 1 or not done.stdout:
        done.check_returncode()
    return done.stdout.strip()
