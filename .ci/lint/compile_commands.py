#!/usr/bin/env python3
"""Writes compile_commands.json from the commands that the lint collects.

Bazel compiles files together in units, so each file gets its unit's flags.
"""

import json
import pathlib
import subprocess
import sys
from collections.abc import Mapping, Sequence

import clang_tidy


def entries(flags: Mapping[str, Sequence[str]]) -> list[dict[str, object]]:
    by_file = {file: flags[unit] for unit in flags
               for file in clang_tidy.files_of(unit)}
    return [{"directory": str(pathlib.Path.cwd()), "file": file,
             "arguments": ["clang++-19", *by_file[file], "-c", file]}
            for file in sorted(by_file)]


def main() -> None:
    try:
        clang_tidy.build_generated_sources()
        commands = entries(clang_tidy.compiler_flags())
    except subprocess.CalledProcessError as error:
        sys.exit(error.stderr)
    pathlib.Path("compile_commands.json").write_text(
        json.dumps(commands, indent=1) + "\n")
    print("compile_commands.json has %d files." % len(commands))


if __name__ == "__main__":
    main()
