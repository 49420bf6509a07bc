"""Tries one mutant on the log's fuzz target, from its committed corpus."""

import os
import pathlib
import re
import subprocess
import tempfile

from scenarios.mutate.mutant import Error
from scenarios.mutate.reach import Reach
from scenarios.mutate.trial import Fate, Verdict

_CORPUS = "fuzz/corpus/log"


def corpus_reach(program: pathlib.Path) -> Reach:
    """Runs each input of the corpus once."""
    with tempfile.TemporaryDirectory() as work:
        run = subprocess.run(
            [program, "-runs=0", f"-artifact_prefix={work}/", _CORPUS],
            capture_output=True, encoding="utf-8", errors="replace",
            check=False)
    if run.returncode:
        raise Error("an input of the corpus fails; run ./dev fuzz log")
    uses = re.findall(r"(\d+):(\d+):([01]) ", run.stdout)
    return Reach([int(number) for number, count, _ in uses if count != "0"],
                 [int(number) for number, _, agreed in uses if agreed == "1"],
                 f"{len(os.listdir(_CORPUS))} inputs of {_CORPUS}")


def fuzz_mutant(program: pathlib.Path, mutant: int, seed: int,
                seconds: int) -> Verdict:
    """Mutant 0 is none. The fuzzer needs a whole core for that time."""
    with tempfile.TemporaryDirectory() as work, subprocess.Popen(
            [program, f"-max_total_time={seconds}", f"-seed={seed % 2**31 + 1}",
             f"-artifact_prefix={work}/", "-print_final_stats=1",
             work, _CORPUS],
            env={**os.environ, "QUORATE_MUTANT": str(mutant)},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            encoding="utf-8", errors="replace") as fuzzer:
        assert fuzzer.stdout
        output = fuzzer.stdout.read()
        _, status, usage = os.wait4(fuzzer.pid, 0)
    inputs = re.search(r"number_of_executed_units: (\d+)", output)
    verdict = Verdict(Fate.CAUGHT, runs=int(inputs[1]) if inputs else 0,
                      cpu_seconds=usage.ru_utime + usage.ru_stime)
    if status == 0:
        is_reached = re.search(rf"^switches:.* {mutant}:", output, re.MULTILINE)
        verdict.fate = Fate.NOT_NOTICED if is_reached else Fate.NOT_REACHED
    else:
        cause = re.search(r"(?:Check failed: (?:!failure )?|libFuzzer: )(.*)",
                          output)
        verdict.cause = cause[1] if cause else "the fuzzer has crashed"
    return verdict
