#!/usr/bin/env python3
"""Runs clang-tidy over all C++ of the repository, on all processors.

usage: clang_tidy.py [FILE...]
       clang_tidy.py --save-plan=PLAN [--unreleased]

The files of a unit are checked together, as they are compiled. A unit that
was clean is skipped until one of its files, a header of ours that they include,
the configuration, a library or the tool changes. Run from the repository's
root. With CLANG_TIDY_PLAN=PLAN in the environment, Bazel is not needed. A plan
with --unreleased covers only the files whose code has changed since the last
release.
"""

import collections
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import library_versions

# Unlike older ones, it does not search the headers of the system.
TOOL = "clang-tidy-22"
COMPILER = "clang++-22"
CLEAN = pathlib.Path.home() / ".cache/quorate/clang-tidy"
# Written by ./dev: its first line is a hash of the versions of the compiler and
# the common libraries. Those of other libraries are in their users' flags.
PACKAGES = pathlib.Path(".bazelrc.local")
CONFIG = pathlib.Path(".clang-tidy")
RELEASES = pathlib.Path("CHANGELOG.md")

_INCLUDE = re.compile(rb'^\s*#\s*include\s*["<]([^">]+)', re.MULTILINE)
# The lines that change when files move: includes, guards and comments.
_NOT_CODE = '^(#include "|#(ifndef|define|endif  //) QUORATE_| *//|\n)'
# These only concern the output or the build's precompiled headers, which belong
# to another version of clang.
_DROPPED = {"-MD", "-Werror", "-fcolor-diagnostics", "-fno-exceptions", "-O0",
            "-Os", "-Oz", "-U_FORTIFY_SOURCE", "-Wno-deprecated-declarations"}
_DROPPED_WITH_VALUE = {"-MF", "-o", "-c", "-include-pch", "-isysroot",
                       "-Xclang"}
_LINE_MARKER = re.compile(r'^#line 1 "(.*)"$', re.MULTILINE)
# Most of the time would go into these. They are precompiled, but only for
# files that include them anyway.
_HEAVY = ("absl/status/statusor.h", "google/protobuf/message.h",
          "core/protocol/api/mesos.pb.h", "core/protocol/api/master.pb.h",
          "core/protocol/api/scheduler.pb.h",
          "core/coordination/registry/registry.pb.h",
          "core/log/paxos/log.pb.h", "gtest/gtest.h")
# These come with any of them.
_COMMON = ("absl/strings/match.h", "absl/strings/numbers.h",
           "absl/strings/str_cat.h", "absl/strings/str_join.h",
           "absl/strings/str_split.h", "algorithm", "chrono", "deque",
           "functional", "glog/logging.h", "list", "map", "memory", "optional",
           "set", "variant", "vector")


def output_of(*command):
    return subprocess.run(command, check=True, text=True, errors="replace",
                          capture_output=True).stdout


def bazel(*arguments):
    return output_of("/usr/bin/bazel-4", *arguments)


def build_generated_sources():
    targets = bazel("query", "filter('_(gen|literal)$', kind(genrule, //...)) + "
                    "kind(_translation_unit, //...)").split()
    if targets:
        bazel("build", *targets)


def kept(arguments):
    """The flags that clang understands.

    They name no absolute path, so that a clean file is clean in each checkout.
    """
    words = iter(arguments[1:])
    for word in words:
        if word in _DROPPED_WITH_VALUE:
            next(words)
        elif word == "-iquote":
            folder = next(words)
            if "external/" in folder:
                continue  # It has no headers.
            # What protoc writes is not ours to check.
            yield "-isystem" if folder.startswith("bazel-out/") else word
            yield folder
        elif word not in _DROPPED and not word.startswith("-frandom-seed"):
            yield word


def compiler_flags():
    """Each translation unit of ours -> its flags."""
    actions = json.loads(bazel(
        "aquery", "--output=jsonproto", "--include_artifacts=false",
        "mnemonic('CppCompile', //...)"))
    flags = {}
    for action in actions.get("actions", []):
        arguments = action["arguments"]
        name = arguments[arguments.index("-c") + 1]
        if name.startswith(("external/", "bazel-out/")) and ".unit" not in name:
            continue
        # A BUILD file may name what is not there yet; the build says so.
        if not os.path.exists(name):
            continue
        flags[name] = tuple(kept(arguments))
    return flags


class Sources:
    """Our files, written or generated, and what they include."""

    def __init__(self, generated, tool_version):
        self._generated = pathlib.Path(generated)
        self._includes = {}
        self._base = hashlib.sha256(
            CONFIG.read_bytes() + PACKAGES.read_bytes().partition(b"\n")[0] +
            pathlib.Path(__file__).read_bytes() +
            tool_version.encode()).digest()

    def _read(self, name):
        """(hash, names included) of one file; nothing if it is not ours."""
        if name not in self._includes:
            content = b""
            for root in (pathlib.Path(), self._generated):
                if (root / name).is_file():
                    content = (root / name).read_bytes()
                    break
            self._includes[name] = (
                hashlib.sha256(content).digest(),
                [os.fsdecode(i) for i in _INCLUDE.findall(content)])
        return self._includes[name]

    def closure(self, name):
        """The file and all that it includes through files of ours."""
        seen, todo = set(), [name]
        while todo:
            name = todo.pop()
            if name not in seen:
                seen.add(name)
                todo += self._read(name)[1]
        return seen

    def fingerprint(self, name, flags):
        total = hashlib.sha256(self._base)
        total.update("\0".join(flags).encode())
        for part in sorted(self.closure(name)):
            total.update(part.encode() + b"\0" + self._read(part)[0])
        return total.hexdigest()


def precompile(headers, flags, path):
    """Returns the flags with which a file begins with these headers.

    Their functions get no bodies, which halves the time of a check. A function
    that only their templates call then seems unused, so the build alone reports
    unused functions.
    """
    path.write_text(
        "".join('#include "%s"\n' % name for name in _COMMON + headers),
        encoding="utf-8")
    compiled = str(path) + ".pch"
    output_of(COMPILER, "-x", "c++-header", "-fpch-instantiate-templates",
              "-Xclang", "-skip-function-bodies", *flags, str(path), "-o",
              compiled)
    return flags + ("-include-pch", compiled, "-Wno-unused-function")


def with_precompiled_headers(flags, sources, folder, pool):
    """`flags`, where files that have much in common share a header."""
    groups = collections.defaultdict(list)
    for name in flags:
        closure = sources.closure(name)
        headers = tuple(header for header in _HEAVY if header in closure)
        # No code reads the macros with the versions of the libraries.
        common = tuple(flag for flag in flags[name]
                       if not flag.startswith("-DQUORATE_") or "_DEV=" not in flag)
        groups[headers, common].append(name)
    shared = {}
    for number, (key, names) in enumerate(groups.items()):
        # For fewer files it costs more than it saves.
        if key[0] and len(names) >= 3:
            job = pool.submit(precompile, *key, folder / ("%d.h" % number))
            shared.update(dict.fromkeys(names, job))
    return flags | {name: job.result() for name, job in shared.items()}


def files_of(unit: str) -> list[str]:
    text = pathlib.Path(unit).read_text(encoding="utf-8")
    return _LINE_MARKER.findall(text) or [unit]


def with_source_lines(report: str, unit: str) -> str:
    """Replaces positions in a concatenated unit with those in its files."""
    lines = pathlib.Path(unit).read_text(encoding="utf-8").split("\n")

    def position(found: re.Match[str]) -> str:
        for distance, line in enumerate(reversed(lines[:int(found[1])])):
            if marker := _LINE_MARKER.match(line):
                return f"{marker[1]}:{distance}"
        return found[0]

    return re.sub(rf"\S*{re.escape(unit)}:(\d+)", position, report)


def check(name, *attempts):
    """(name, what clang-tidy says or "", seconds).

    Each attempt is a list of flags. Without the libraries' bodies, a finding
    can be false, so the last attempt decides.
    """
    start = time.monotonic()
    for flags in dict.fromkeys(attempts):
        result = subprocess.run(
            [TOOL, "--quiet", "--use-color=false", name, "--", *flags],
            check=False, text=True, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE)
        if not result.returncode:
            break
    said = ""
    if result.returncode:
        said = (result.stdout.strip() or result.stderr.strip() or
                "%s ended with %d" % (TOOL, result.returncode))
    return name, with_source_lines(said, name), time.monotonic() - start


def run(flags, read_sources):
    """Checks what is not known to be clean. Returns how many files are not."""
    sources = read_sources()
    marks = {name: CLEAN / sources.fingerprint(name, flags[name])
             for name in flags}
    names = [name for name, mark in marks.items() if not mark.exists()]
    # The most work first, so that no processor is idle at the end.
    names.sort(key=lambda name: -pathlib.Path(name).stat().st_size)
    CLEAN.mkdir(parents=True, exist_ok=True)
    print("clang-tidy: %d units, %d of them to check" %
          (len(marks), len(names)), flush=True)
    bad = 0
    for name in flags:
        for line in library_versions.check(sources.closure(name), flags[name]):
            print("%s: %s" % (name, line))
            bad += 1
    with tempfile.TemporaryDirectory() as folder, \
            concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        todo = with_precompiled_headers({name: flags[name] for name in names},
                                        sources, pathlib.Path(folder), pool)
        results = pool.map(check, todo.keys(), todo.values(),
                           map(flags.get, todo))
        for number, (name, said, seconds) in enumerate(results, 1):
            print("[%d/%d] %s %.1f s" % (number, len(todo), name, seconds),
                  flush=True)
            if said:
                bad += 1
                print(said, flush=True)
            else:
                # If it was edited meanwhile, another text was found clean.
                now = read_sources().fingerprint(name, flags[name])
                if now == marks[name].name:
                    marks[name].touch()
    return bad


def changed_since_release() -> set[str] | None:
    """None if the checkout lacks the commit of the last release.

    A file in which only paths and comments have changed does not count.
    """
    commit = re.findall(r"^\| \[[\d.]+\]\S* \| (\w+) \|",
                        RELEASES.read_text(encoding="utf-8"), re.MULTILINE)[0]
    try:
        patch = output_of("git", "diff", "--find-renames=30%", "-l0", "-U0",
                          "--no-ext-diff", "--no-prefix", "-I" + _NOT_CODE,
                          commit)
        new = output_of("git", "ls-files", "--others", "--exclude-standard")
    except subprocess.CalledProcessError:
        return None
    return {*re.findall(r"^\+\+\+ (.*)\n@@", patch, re.MULTILINE),
            *new.splitlines()}


def covering(units: list[str], changed: set[str] | None,
             sources: Sources) -> list[str]:
    """The units with a changed source, and one for each other changed header."""
    if changed is None or str(CONFIG) in changed:
        return units
    chosen = [unit for unit in units if changed.intersection(files_of(unit))]
    left = changed.difference(*map(sources.closure, chosen))
    for unit in sorted(units, key=os.path.getsize):
        if left & sources.closure(unit):
            chosen.append(unit)
            left -= sources.closure(unit)
    return chosen


def main(argv):
    if plan := os.environ.get("CLANG_TIDY_PLAN"):
        generated, flags = json.loads(pathlib.Path(plan).read_text())
    else:
        build_generated_sources()
        generated = bazel("info", "bazel-genfiles").strip()
        flags = compiler_flags()
    if argv and argv[0].startswith("--save-plan="):
        if "--unreleased" in argv:
            flags = {unit: flags[unit] for unit in covering(
                list(flags), changed_since_release(), Sources(generated, ""))}
        pathlib.Path(argv[0].partition("=")[2]).write_text(
            json.dumps([generated, flags]))
        return 0
    flags = {name: tuple(flags[name]) for name in flags
             if not argv or set(argv) & set(files_of(name))}
    # Huge pages for the heap make clang faster.
    os.environ["GLIBC_TUNABLES"] = (
        "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=33554432")
    version = output_of("dpkg-query", "-W", TOOL)
    return 1 if run(flags, lambda: Sources(generated, version)) else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except subprocess.CalledProcessError as error:
        print(error.stderr, file=sys.stderr)
        sys.exit(1)
