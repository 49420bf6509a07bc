"""A client of PostgreSQL that remembers the rows that were acknowledged."""

import itertools
import os
import select
import subprocess

from prod.e2e.chaos.clients import TIMEOUT
from prod.e2e.packages.postgres import PASSWORD

PROGRAMS = "/usr/lib/postgresql/15/bin/"
# This is pgbench's transaction. The number in `filler` identifies it.
_TRANSFER = """
with a as (update pgbench_accounts set abalance = abalance + {delta}
           where aid = {account}),
     t as (update pgbench_tellers set tbalance = tbalance + {delta}
           where tid = 1),
     b as (update pgbench_branches set bbalance = bbalance + {delta})
insert into pgbench_history values (1, 1, {account}, {delta}, now(), {number});
\\echo {number}
"""
ROWS = "select filler from pgbench_history"
# A consistent database has one result.
SUMS = ("select sum(abalance) from pgbench_accounts union "
        "select sum(tbalance) from pgbench_tellers union "
        "select sum(bbalance) from pgbench_branches union "
        "select coalesce(sum(delta), 0) from pgbench_history")


class Database:
    def __init__(self, name: str, port: int) -> None:
        self.name = name
        self.acknowledged: set[str] = set()
        self._port = port
        self._numbers = itertools.count()
        self._sessions: dict[str, subprocess.Popen[bytes]] = {}

    def _variables(self, ip: str) -> dict[str, str]:
        return {"PGHOST": ip, "PGPORT": str(self._port), "PGUSER": "postgres",
                "PGPASSWORD": PASSWORD, "PGCONNECT_TIMEOUT": str(TIMEOUT)}

    def run(self, ip: str, program: str, *arguments: str) -> str:
        done = subprocess.run([PROGRAMS + program, *arguments], text=True,
                              env=self._variables(ip), capture_output=True,
                              timeout=300)
        if done.returncode != 0:
            raise OSError(f"{program}: {done.stdout}{done.stderr}")
        return done.stdout

    def write(self, ip: str) -> None:
        """Commits a transaction, on a connection that stays open."""
        session = self._sessions.pop(ip, None) or subprocess.Popen(
            [PROGRAMS + "psql", "-Xq", "-vON_ERROR_STOP=1"], bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, env=self._variables(ip))
        assert session.stdin and session.stdout
        number = next(self._numbers)
        try:
            session.stdin.write(_TRANSFER.format(
                number=number, delta=number % 97,
                account=number * 7919 % 100_000 + 1).encode())
            if not select.select([session.stdout], [], [], TIMEOUT)[0]:
                raise TimeoutError("the database does not answer")
            answer = os.read(session.stdout.fileno(), 4096).decode()
            if answer != f"{number}\n":
                raise OSError(answer[-300:].partition("failed: ")[2] or answer)
        except OSError:
            session.kill()
            session.communicate()
            raise
        self.acknowledged.add(str(number))
        self._sessions[ip] = session

    def disconnect(self, ip: str) -> None:
        if session := self._sessions.pop(ip, None):
            session.kill()
            session.communicate()

    def close(self) -> None:
        for ip in list(self._sessions):
            self.disconnect(ip)

    def damage(self, ip: str, expected: set[str]) -> str:
        """Describes missing rows or wrong sums, or is empty."""
        lost = expected - set(self.run(ip, "psql", "-Atc", ROWS).split())
        if lost:
            return f"{self.name} has lost {len(lost)} acknowledged rows"
        sums = self.run(ip, "psql", "-Atc", SUMS).split()
        return "" if len(sums) == 1 else f"{self.name} has the sums {sums}"
