"""The copy of the source tree in which mutants are written and built.

It has a Bazel server of its own, and shares the disk cache of all checkouts.
Only .cc files change in it, so all other units can come from that cache.
"""

import io
import json
import pathlib
import re
import shutil
import subprocess
import tarfile
from typing import Iterator

from scenarios.mutate.mutant import Error

_PROGRAM = "scenarios/mutate:sim"
_FUZZER = "scenarios/mutate:fuzz_log"
# ./dev writes this file, and the keys of the cache depend on it.
_LOCAL_SETTINGS = ".bazelrc.local"
_LINE_MARKER = re.compile(r'^#line 1 "(.*)"$', re.MULTILINE)
_OUTPUT_FLAGS = {"-MF", "-o", "-c"}


def output_of(command: list[str], directory: pathlib.Path) -> bytes:
    done = subprocess.run(command, cwd=directory, capture_output=True,
                          check=False)
    if done.returncode:
        raise Error(f"{' '.join(command[:2])} failed in {directory}:\n" +
                    done.stderr.decode(errors="replace")[-4000:])
    return done.stdout


def _parser_flags(arguments: list[str]) -> Iterator[str]:
    words = iter(arguments[1:])
    for word in words:
        if word in _OUTPUT_FLAGS:
            next(words)
        elif word != "-MD":
            yield word


class TreeCopy:
    """Use it in a `with` statement, which ends its Bazel server."""

    def __init__(self, root: pathlib.Path, jobs: int) -> None:
        self.root = root
        # The status command would hash the enclosing repository for nothing,
        # and the warnings about the switches would bury an error.
        self._build = ["build", f"--jobs={jobs}", "--keep_going",
                       "--workspace_status_command=/bin/true",
                       "--output_filter=DONT_MATCH_ANYTHING"]
        self._has_server = False

    def __enter__(self) -> "TreeCopy":
        return self

    def __exit__(self, *_: object) -> None:
        if self._has_server:
            self._bazel("shutdown")

    def _bazel(self, *arguments: str) -> str:
        self._has_server = True
        return output_of(["/usr/bin/bazel-4", *arguments], self.root).decode()

    def fill(self, checkout: pathlib.Path, commit: str | None) -> None:
        """Copies a commit, or else the files as they are now."""
        if self.root.exists():
            shutil.rmtree(self.root)
        self.root.mkdir(parents=True)
        names = [_LOCAL_SETTINGS]
        if commit:
            archive = output_of(["git", "archive", commit], checkout)
            with tarfile.open(fileobj=io.BytesIO(archive)) as files:
                files.extractall(self.root)
        else:
            names += output_of(
                ["git", "ls-files", "-zco", "--exclude-standard"],
                checkout).decode().split("\0")
        for name in names:
            if (checkout / name).is_file():
                (self.root / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(checkout / name, self.root / name)

    def _package_pattern(self, path: str) -> str:
        if not (self.root / path).exists():
            raise Error(f"{path} does not exist; name a directory or a .cc "
                        "file, such as core/log")
        package = pathlib.Path(path)
        while not (self.root / package / "BUILD.bazel").exists():
            package = package.parent
        return f"//{package}/..." if package.parts else "//..."

    def execution_root(self) -> pathlib.Path:
        """Returns the directory to which the compiler's flags are relative."""
        return pathlib.Path(self._bazel("info", "execution_root").strip())

    def units(self, paths: list[str]) -> list[tuple[list[str], list[str]]]:
        """Returns the files and the flags of each unit of the libraries there.

        It also builds the generated and precompiled headers that they need.
        """
        packages = " + ".join(map(self._package_pattern, paths))
        libraries = self._bazel(
            "query",
            f"let own = attr(testonly, 0, kind(cc_library, {packages})) "
            "in $own + filter('[.]joined$', deps($own, 1))").split()
        if not libraries:
            return []
        self._bazel(*self._build, *libraries,
                    "--output_groups=compilation_prerequisites_INTERNAL_")
        actions = json.loads(self._bazel(
            "aquery", "--output=jsonproto", "--include_artifacts=false",
            f"mnemonic(CppCompile, set({' '.join(libraries)}))"))
        root, units = self.execution_root(), []
        for action in actions.get("actions", []):
            arguments = action["arguments"]
            unit = arguments[arguments.index("-c") + 1]
            files = _LINE_MARKER.findall((root / unit).read_text("utf-8"))
            units.append((files or [unit], list(_parser_flags(arguments))))
        return units

    def build_simulator(self, destination: pathlib.Path) -> None:
        self._build_program(_PROGRAM, destination)

    def build_fuzzer(self, destination: pathlib.Path) -> None:
        self._build_program(_FUZZER, destination, "--config=fuzz-log")

    def _build_program(self, label: str, destination: pathlib.Path,
                       *flags: str) -> None:
        self._bazel(*self._build, *flags, "//" + label)
        destination.unlink(missing_ok=True)
        shutil.copy(self.root / "bazel-bin" / label.replace(":", "/"),
                    destination)
