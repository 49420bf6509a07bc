"""Regenerates the tables of docs/reference/metrics.md and routes.md.

    python3 -m prod.e2e.monitoring.reference DIRECTORY_OF_THE_PROGRAMS

The tables come from /metrics and /help of a running master and agent. Each lies
between two comments in its page: <!-- begin NAME --> and <!-- end -->.
"""

import dataclasses
import pathlib
import re
import sys
from collections.abc import Iterable

from prod.e2e.harness.framework import get_json
from prod.e2e.images.single_agent import SingleAgent
from prod.local import http_client

Address = tuple[str, int]
PAGES = [pathlib.Path("docs/reference/metrics.md"),
         pathlib.Path("docs/reference/routes.md")]
BLOCK = re.compile(r"(<!-- begin ([a-z ]+) -->\n).*?(<!-- end -->)", re.DOTALL)
HEADER = re.compile(r"^# HELP (\w+) (\S+): (.*)\n# TYPE \1 (\w+)$",
                    re.MULTILINE)


@dataclasses.dataclass
class Metric:
    prometheus_name: str
    name: str
    help: str
    kind: str


def get_text(address: Address, path: str) -> str:
    return http_client.request(address, "GET", path).check().text


def metrics_of(address: Address) -> list[Metric]:
    return [Metric(*fields)
            for fields in HEADER.findall(get_text(address, "/metrics"))]


def table(columns: list[str], rows: Iterable[list[str]]) -> str:
    lines = [columns, ["---"] * len(columns), *rows]
    return "".join(
        "| %s |\n" % " | ".join(cell.replace("|", r"\|") for cell in line)
        for line in lines)


def tables_of(program: str, address: Address) -> dict[str, str]:
    listing = get_json(address, "/help?format=json")
    return {
        program + " metrics": table(
            ["metric", "type", "meaning"],
            (["`%s`" % m.name, m.kind, m.help] for m in metrics_of(address))),
        program + " routes": table(
            ["route", "meaning"],
            (["`%s`" % (r["method"] + " " + r["path"]).removeprefix("* "),
              r["help"]] for r in listing["routes"])),
        program + " calls": table(
            ["call", "meaning"],
            (["`%s`" % c["type"], c["help"]] for c in listing["calls"])),
    }


def regenerate(text: str, cluster: SingleAgent) -> str:
    tables = (tables_of("master", cluster.master)
              | tables_of("agent", cluster.address))
    return BLOCK.sub(lambda block: block[1] + tables[block[2]] + block[3], text)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    cluster = SingleAgent(pathlib.Path(sys.argv[1]).resolve())
    try:
        cluster.start("--launcher=posix")
        for page in PAGES:
            page.write_text(regenerate(page.read_text(), cluster))
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()
