"""The sources and programs of a released commit."""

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
VERSION_3_1 = "0fcd6efc"
VERSION_3_2 = "292598d7"
VERSION_3_3 = "de35b03c"
VERSION_3_4 = "1d38f038"
VERSION_3_5 = "92ff8f41"
# The releases whose process tests must pass.
TESTED = {"3.1": VERSION_3_1, "3.2": VERSION_3_2, "3.3": VERSION_3_3,
          "3.4": VERSION_3_4, "3.5": VERSION_3_5}
_VARIABLES = {VERSION_2: VARIABLE, VERSION_3: VARIABLE + "_3",
              VERSION_3_1: VARIABLE + "_3_1", VERSION_3_2: VARIABLE + "_3_2",
              VERSION_3_3: VARIABLE + "_3_3", VERSION_3_4: VARIABLE + "_3_4",
              VERSION_3_5: VARIABLE + "_3_5"}
# In a test's runfiles, this file is a link into the checkout.
CHECKOUT = pathlib.Path(__file__).resolve().parents[3]
# Bazel points HOME to a temporary directory.
_HOME = pwd.getpwuid(os.getuid()).pw_dir
_CACHE = pathlib.Path(_HOME, ".cache/quorate/releases")


def check_out(commit: str, source: pathlib.Path) -> pathlib.Path:
    subprocess.run(["git", "clone", "--quiet", "--shared", "--no-checkout",
                    CHECKOUT, source], check=True)
    subprocess.run(["git", "checkout", "--quiet", commit], cwd=source,
                   check=True)
    return source


def bazel(source: pathlib.Path, *arguments: str) -> str:
    """Runs Bazel in a release's checkout, with its files beside that."""
    variables = {name: value for name, value in os.environ.items()
                 if not name.startswith(("TEST_", "RUNFILES_"))}
    return subprocess.check_output(
        ["/usr/bin/bazel-4", "--batch",
         "--output_base=%s/bazel" % source.parent, *arguments],
        cwd=source, text=True, env={**variables, "HOME": _HOME})


def _build(commit: str, directory: pathlib.Path) -> pathlib.Path:
    source = check_out(commit, directory / "source")
    # Its settings are part of each key in Bazel's cache.
    if (settings := CHECKOUT / ".bazelrc.local").exists():
        shutil.copy(settings, source)
    bazel(source, "build", "--curses=no", "//prod:all_programs")
    programs = directory / "programs"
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


def packages(commit: str, directory: pathlib.Path) -> list[pathlib.Path]:
    """The commit's Debian packages, as its own scripts make them. Their version
    is that of testing.Build with the serial number 1."""
    source = check_out(commit, directory / "source")
    for program in programs(commit).iterdir():
        (source / "prod" / program.name).symlink_to(program)
    subprocess.run(
        [sys.executable, "-c", "import pathlib; from prod.deb import testing; "
         "testing.Build(pathlib.Path.cwd().parent).packages"],
        cwd=source, check=True, env={**os.environ, "PYTHONPATH": str(source)})
    return sorted(directory.glob("*.deb"))
