"""Measures what mutual TLS, authentication and ACLs cost.

    ./dev bench tls

Plain and protected runs alternate, and the medians are compared. Log appends
are those of `mesos-log benchmark` on three replicas. Scheduler calls are
DECLINE calls of one framework to one master. The last column counts the CPU
time of the servers, their startup included, and leaves out this client's.
"""
import argparse
import base64
import contextlib
import json
import pathlib
import re
import resource
import socket
import ssl
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from statistics import median

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.transport.pki import Authority

PRINCIPAL, SECRET = "bench", "secret"
ACLS = {"permissive": False, "register_frameworks": [
    {"principals": {"values": [PRINCIPAL]}, "roles": {"type": "ANY"}}]}


@contextlib.contextmanager
def running(argv: Sequence[object]) -> Iterator[None]:
    with subprocess.Popen([str(argument) for argument in argv],
                          stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def post(call: object, headers: str) -> bytes:
    body = json.dumps(call)
    return (f"POST /api/v1/scheduler HTTP/1.1\r\nHost: {HOST}\r\n{headers}"
            f"Content-Type: application/json\r\nContent-Length: {len(body)}"
            f"\r\n\r\n{body}").encode()


class Bench:
    def __init__(self, programs: pathlib.Path, directory: pathlib.Path,
                 seconds: float) -> None:
        self.programs = programs
        self.directory = directory
        self.seconds = seconds
        authority = Authority(directory / "ca")
        host = authority.issue("host")
        credential = directory / "credential"
        credential.write_text(f"{PRINCIPAL} {SECRET}\n")
        credential.chmod(0o600)
        self.replica_flags = [
            *authority.flags(), *host.flags(), "--ssl_require_client_cert",
            f"--replica_credential={credential}"]
        self.master_flags = [
            *self.replica_flags, f"--credentials={credential}",
            "--authenticate_http_frameworks", f"--acls={json.dumps(ACLS)}",
            "--http_framework_authenticators=basic"]
        self.context = ssl.create_default_context(cafile=authority.certificate)
        self.context.load_cert_chain(host.certificate, host.key)

    def appends(self, protected: bool, outstanding: int) -> float:
        base = free_base_port(3)
        addresses = [f"{HOST}:{base + index}" for index in range(3)]
        with contextlib.ExitStack() as stack:
            data = stack.enter_context(
                tempfile.TemporaryDirectory(dir=self.directory))

            def command(verb: str, index: int) -> list[str]:
                peers = addresses[:index] + addresses[index + 1:]
                return [str(self.programs / "mesos-log"), verb, "--quorum=2",
                        f"--path={data}/{index}",
                        f"--listen={addresses[index]}",
                        "--peers=" + ",".join(peers),
                        *(self.replica_flags if protected else [])]

            for index in (1, 2):
                stack.enter_context(running(command("replica", index)))
            result = subprocess.run(
                [*command("benchmark", 0), f"--outstanding={outstanding}",
                 f"--seconds={self.seconds}", "--json"],
                capture_output=True, check=True, timeout=120)
        return float(json.loads(result.stdout)["appends_per_s"])

    def connect(self, port: int, protected: bool) -> socket.socket:
        plain = socket.create_connection((HOST, port), timeout=30)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if not protected:
            return plain
        return self.context.wrap_socket(plain, server_hostname=HOST)

    def calls(self, protected: bool, outstanding: int) -> float:
        port = free_base_port(1)
        login = base64.b64encode(f"{PRINCIPAL}:{SECRET}".encode()).decode()
        headers = f"Authorization: Basic {login}\r\n" if protected else ""
        with contextlib.ExitStack() as stack:
            data = pathlib.Path(stack.enter_context(
                tempfile.TemporaryDirectory(dir=self.directory)))
            stack.enter_context(running([
                self.programs / "mesos-master", f"--ip={HOST}", "--quiet",
                f"--port={port}", f"--work_dir={data}/w", f"--log_dir={data}",
                *(self.master_flags if protected else [])]))
            log = data / "mesos-master.INFO"
            await_true("the master leads",
                       lambda: log.exists() and "leading," in log.read_text())
            stream = stack.enter_context(self.connect(port, protected))
            call = subscribe(stream, headers)
            connection = stack.enter_context(self.connect(port, protected))
            rate = self.repeat(connection, call, outstanding)
        return rate

    def repeat(self, connection: socket.socket, call: bytes,
               outstanding: int) -> float:
        count = 0
        start = time.monotonic()
        while time.monotonic() - start < self.seconds:
            connection.sendall(call * outstanding)
            answers = b""
            while answers.count(b"\r\n\r\n") < outstanding:
                answers += receive(connection)
            if answers.count(b"HTTP/1.1 202") != outstanding:
                raise SystemExit(f"a call was refused: {answers[:300]!r}")
            count += outstanding
        return count / (time.monotonic() - start)


def receive(connection: socket.socket) -> bytes:
    received = connection.recv(1 << 16)
    if not received:
        raise SystemExit("the master closed the connection")
    return received


def subscribe(stream: socket.socket, headers: str) -> bytes:
    """Returns a DECLINE request of the new framework."""
    stream.sendall(post({"type": "SUBSCRIBE", "subscribe": {"framework_info": {
        "user": "root", "name": "bench", "principal": PRINCIPAL}}}, headers))
    text = ""
    while not (found := re.search(
            r'(?s)(Mesos-Stream-Id: \S+\r\n).*"value":"([^"]+)"', text)):
        text += receive(stream).decode()
    return post({"type": "DECLINE", "framework_id": {"value": found[2]},
                 "decline": {"offer_ids": []}}, headers + found[1])


def children_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def compare(name: str, measure: Callable[[bool, int], float], outstanding: int,
            rounds: int) -> None:
    rates: dict[bool, list[float]] = {False: [], True: []}
    per_cpu: dict[bool, list[float]] = {False: [], True: []}
    for protected in (False, True) * rounds:
        before = children_cpu()
        rate = measure(protected, outstanding)
        rates[protected].append(rate)
        per_cpu[protected].append(rate / (children_cpu() - before))
    label = f"{name}, {outstanding} in flight"
    print(f"{label:32}{median(rates[False]):9.0f}{median(rates[True]):13.0f}"
          f"{median(rates[True]) / median(rates[False]):6.0%}"
          f"{median(per_cpu[True]) / median(per_cpu[False]):21.0%}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("--seconds", type=float, default=1.5)
    parser.add_argument("--rounds", type=int, default=3)
    flags = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        bench = Bench(flags.programs.resolve(), pathlib.Path(directory),
                      flags.seconds)
        print(f"{'':32}{'plain/s':>9}{'protected/s':>13}{'kept':>6}"
              f"{'kept per CPU second':>21}")
        for name, measure in (("log appends", bench.appends),
                              ("scheduler calls", bench.calls)):
            for outstanding in (1, 64):
                compare(name, measure, outstanding, flags.rounds)


if __name__ == "__main__":
    main()
