"""The sources and programs of the previous release."""

import os
import pathlib
import pwd
import shutil
import subprocess
import sys
import tempfile

RELEASE = "3.5"
COMMIT = "92ff8f41"
# Names a directory that has the programs of that commit.
_VARIABLE = "QUORATE_RELEASED_PROGRAMS"
# In a test's runfiles, this file is a link into the checkout.
CHECKOUT = pathlib.Path(__file__).resolve().parents[3]
# Bazel points HOME to a temporary directory.
_HOME = pwd.getpwuid(os.getuid()).pw_dir
_CACHE = pathlib.Path(_HOME, ".cache/quorate/releases")


def check_out(source: pathlib.Path) -> pathlib.Path:
    subprocess.run(["git", "clone", "--quiet", "--shared", "--no-checkout",
                    CHECKOUT, source], check=True)
    subprocess.run(["git", "checkout", "--quiet", COMMIT], cwd=source,
                   check=True)
    return source


def _bazel(source: pathlib.Path, *arguments: str) -> str:
    """Runs Bazel in a release's checkout, with its files beside that."""
    variables = {name: value for name, value in os.environ.items()
                 if not name.startswith(("TEST_", "RUNFILES_"))}
    return subprocess.check_output(
        ["/usr/bin/bazel-4", "--batch",
         "--output_base=%s/bazel" % source.parent, *arguments],
        cwd=source, text=True, env={**variables, "HOME": _HOME})


def _build(directory: pathlib.Path) -> pathlib.Path:
    source = check_out(directory / "source")
    # Its settings are part of each key in Bazel's cache.
    if (settings := CHECKOUT / ".bazelrc.local").exists():
        shutil.copy(settings, source)
    _bazel(source, "build", "--curses=no", "//prod:all_programs")
    programs = directory / "programs"
    programs.mkdir()
    for file in (source / "bazel-bin/prod").iterdir():
        if file.is_file() and "." not in file.name:
            shutil.copy(file, programs)
    return programs


def programs() -> pathlib.Path:
    """The directory of the release's programs. Builds them the first time."""
    if _VARIABLE in os.environ:
        return pathlib.Path(os.environ[_VARIABLE]).resolve()
    cached = _CACHE / COMMIT
    if not cached.exists():
        print("Building commit %s, once. If you have its programs, pass "
              "--test_env=%s=DIRECTORY." % (COMMIT, _VARIABLE),
              file=sys.stderr)
        _CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=_CACHE) as directory:
            _build(pathlib.Path(directory)).rename(cached)
    return cached


def packages(directory: pathlib.Path) -> list[pathlib.Path]:
    """The release's Debian packages, as its own scripts make them. Their
    version is that of testing.Build with the serial number 1."""
    source = check_out(directory / "source")
    for program in programs().iterdir():
        (source / "prod" / program.name).symlink_to(program)
    subprocess.run(
        [sys.executable, "-c", "import pathlib; from prod.deb import testing; "
         "testing.Build(pathlib.Path.cwd().parent).packages"],
        cwd=source, check=True, env={**os.environ, "PYTHONPATH": str(source)})
    return sorted(directory.glob("*.deb"))
