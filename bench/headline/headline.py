"""Measures the headline figures beside the peers and the previous release, and
writes them into performance.md. The previous release's figures are only
printed. Needs root, and about 40 minutes."""

import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from bench.figures import Rows
from bench.headline import parts, report
from prod.e2e.formats import released

# The parts that depend most on a calm disk run first.
PARTS = {"log": "The replicated log", "failover": "A killed leader",
         "nomad": "Beside Nomad", "docker": "Beside Docker"}
PREVIOUS = released.RELEASE


def measure(name: str, flags: argparse.Namespace) -> None:
    commit = subprocess.check_output(["git", "describe", "--always"], text=True)
    rows: Rows = {}
    with tempfile.TemporaryDirectory(dir=flags.samples.resolve()) as scratch:
        runner = parts.Parts(flags.binaries.resolve(), PREVIOUS,
                             pathlib.Path(scratch), flags.settle)
        runner.settle(15)
        part = getattr(runner, name)
        for work, system, new in part(flags.rounds) if flags.rounds else part():
            rows.setdefault(work, {}).setdefault(system, []).extend(new)
    (flags.samples / f"{name}.json").write_text(json.dumps({
        "commit": commit.strip(), "date": time.strftime("%F"),
        "cores": os.cpu_count(), "restless_steps": runner.restless_steps,
        "rows": rows}, indent=1))


def publish(samples: pathlib.Path, docs: pathlib.Path) -> None:
    saved = [report.Part(title, **json.loads(file.read_text()))
             for name, title in reversed(PARTS.items())
             if (file := samples / f"{name}.json").exists()]
    if not saved:
        sys.exit(f"{samples} has no samples; measure a part first")
    print(report.for_terminal(saved, PREVIOUS))
    page = docs / "performance.md"
    page.write_text(report.splice(
        page.read_text(), "![The advantages](performance.svg)\n\n"
        + report.for_page(saved, PREVIOUS)))
    rows = {work: row for part in saved for work, row in part.rows.items()}
    (docs / "performance.svg").write_text(report.chart(rows, PREVIOUS))


def main() -> None:
    parser = argparse.ArgumentParser("./dev bench headline", None, __doc__)
    parser.add_argument("--binaries", type=pathlib.Path, default="bazel-bin")
    parser.add_argument("--only", nargs="*", choices=PARTS, default=list(PARTS),
                        help="the other parts keep their saved samples")
    parser.add_argument("--rounds", type=int, choices=range(1, 100),
                        metavar="N", help="instead of each part's 3 or 5")
    parser.add_argument("--settle", type=float, default=10, metavar="SECONDS",
                        help="the longest wait for a calm machine in each step")
    parser.add_argument("--samples", type=pathlib.Path,
                        default=".cache/bench/headline")
    parser.add_argument("--docs", type=pathlib.Path, default="docs")
    flags = parser.parse_args()
    if "nomad" in flags.only and not shutil.which("nomad"):
        parser.error("put nomad on the PATH (conda-forge), or use --only")
    if "docker" in flags.only and os.getuid() != 0:
        parser.error("the part `docker` needs root; use sudo, or --only")
    flags.samples.mkdir(parents=True, exist_ok=True)
    failed = []
    for name in flags.only:
        try:
            measure(name, flags)
        except subprocess.CalledProcessError as error:
            print(error, file=sys.stderr)
            failed.append(name)
    if failed:
        sys.exit("The page is unchanged. Repeat what has failed with --only "
                 + " ".join(failed))
    publish(flags.samples, flags.docs)


if __name__ == "__main__":
    main()
