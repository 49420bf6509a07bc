"""The programs of a released commit, for tests of upgrades."""

import os
import pathlib
import pwd
import shutil
import subprocess
import sys
import tempfile

VERSION_2 = "04fff84"
# Names a directory that has the programs of that commit.
VARIABLE = "QUORATE_RELEASED_PROGRAMS"
VERSION_3 = "6e3436c6"
_VARIABLES = {VERSION_2: VARIABLE, VERSION_3: VARIABLE + "_3"}
# Bazel points HOME to a temporary directory.
_HOME = pwd.getpwuid(os.getuid()).pw_dir
_CACHE = pathlib.Path(_HOME, ".cache/quorate/releases")


def _build(commit: str, directory: pathlib.Path) -> pathlib.Path:
    # In a test's runfiles, this file is a link into the checkout.
    checkout = pathlib.Path(__file__).resolve().parents[3]
    source, programs = directory / "source", directory / "programs"
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", checkout,
                    source], check=True)
    subprocess.run(["git", "checkout", "--quiet", commit], cwd=source,
                   check=True)
    variables = {name: value for name, value in os.environ.items()
                 if not name.startswith(("TEST_", "RUNFILES_"))}
    subprocess.run(
        ["bazel", "--batch", "--output_base=%s/bazel" % directory, "build",
         "--curses=no", "//prod:all_programs"], cwd=source, check=True,
        env={**variables, "HOME": _HOME})
    programs.mkdir()
    for file in (source / "bazel-bin/prod").iterdir():
        if file.is_file() and "." not in file.name:
            shutil.copy(file, programs)
    return programs


def programs(commit: str = VERSION_2) -> pathlib.Path:
    """The directory of a commit's programs. Builds them the first time."""
    variable = _VARIABLES[commit]
    if variable in os.environ:
        return pathlib.Path(os.environ[variable]).resolve()
    cached = _CACHE / commit
    if not cached.exists():
        print("Building commit %s, once. If you have its programs, pass "
              "--test_env=%s=DIRECTORY." % (commit, variable),
              file=sys.stderr)
        _CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=_CACHE) as directory:
            _build(commit, pathlib.Path(directory)).rename(cached)
    return cached
