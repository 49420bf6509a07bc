"""A script that reads the output of the previous release can read today's.

everyday.txt runs on a new host of each. A table may gain columns at its end,
and an object may gain keys.
"""

import json
import pathlib
import re
import subprocess
import unittest

from prod.e2e.formats import released
from prod.e2e.packages import debian_trees, founded, support

COMPOSE = """
x-common: &common
  image: %s
  init: true
  labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1}
services:
  web:
    <<: *common
    command: sh -c 'echo first; exec busybox httpd -f -p 80'
    ports: ["8001:80"]
    secrets: [password]
    healthcheck: {test: "true", interval: 2s}
  db: {<<: *common, command: sleep 100000, volumes: ["rows:/data"]}
  report: {<<: *common, command: echo done, x-schedule: 0 3 1 1 *}
volumes:
  rows:
secrets:
  password: {external: true}
""" % founded.BUSYBOX


def commands():
    script = pathlib.Path("prod/e2e/released/everyday.txt").read_text()
    for line in re.findall(r"^[^#\n].*", script, re.M):
        if "[--json]" in line:
            yield line.replace(" [--json]", "")
        yield line.replace("[--json]", "--json")


def headings(output):
    """The titles of each table's columns."""
    return [re.split(r"  +", line.strip()) for line in output.splitlines()
            if re.match(r" *[A-Z]{2}.*  ", line) and line.isupper()]


def paths(value, path=""):
    """Yields each key, and each type of its values, such as `.apps[]: dict`."""
    yield path
    if value is not None:
        yield f"{path}: {type(value).__name__}"
    if isinstance(value, dict):
        for key, member in value.items():
            yield from paths(member, f"{path}.{key}")
    elif isinstance(value, list):
        for item in value:
            yield from paths(item, path + "[]")


def keys(output):
    """The paths in a series of JSON values."""
    found = set()
    while output := output.lstrip():
        value, end = json.JSONDecoder(parse_int=float).raw_decode(output)
        found.update(paths(value))
        output = output[end:]
    return found


def run_script(packages):
    with founded.Site() as site:
        [host] = site.found(packages)
        founded.write(host, {"shop/compose.yaml": COMPOSE})
        for command in commands():
            done = subprocess.run(
                host.argv("cd shop; " + command.removeprefix("!")), input="",
                capture_output=True, text=True, timeout=600)
            print(f"$ {command}  # {done.returncode}\n"
                  f"{done.stdout}{done.stderr}", flush=True)
            yield done


class EverydayTest(unittest.TestCase):
    def compare(self, command, old, new):
        self.assertEqual(old.returncode != 0, command[0] == "!", old.stderr)
        self.assertEqual(new.returncode, old.returncode, new.stderr)
        if "--json" in command:
            # A starting task has a message only if its pull was slow.
            self.assertLessEqual(keys(old.stdout) - keys(new.stdout), {
                ".tasks[].statuses[].message",
                ".tasks[].statuses[].message: str"})
            return
        then, now = headings(old.stdout), headings(new.stdout)
        self.assertEqual(
            [titles[:len(kept)] for titles, kept in zip(now, then)], then)

    def test_statuses_columns_and_keys_remain(self):
        support.require_root()
        earlier = released.packages(
            self.enterContext(debian_trees.scratch_directory()))
        old = list(run_script(earlier))
        new = list(run_script(support.packages()))
        self.assertGreater(sum(len(headings(each.stdout)) for each in old), 20)
        for command, *results in zip(commands(), old, new):
            with self.subTest(command):
                self.compare(command, *results)
