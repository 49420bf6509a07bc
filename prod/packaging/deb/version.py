"""The version of the packages, from the programs' release and from Git."""

import dataclasses
import os
import pathlib
import subprocess
import time


@dataclasses.dataclass(frozen=True)
class Version:
    number: str  # As Debian compares it.
    git_sha: str  # Empty outside Git.
    time: int  # Of the files in the packages, in seconds since 1970.


def _git(source: pathlib.Path, *arguments: str) -> str:
    return subprocess.check_output(
        ["git", "--no-optional-locks", "-C", str(source), *arguments],
        text=True).strip()


def has_changes(source: pathlib.Path) -> bool:
    """Whether `source` is a Git checkout that differs from its commit."""
    return (source / ".git").exists() and bool(
        _git(source, "status", "--porcelain"))


def of_source(source: pathlib.Path, release: str) -> Version:
    """The version of a build from `source`, whose programs report `release`.

    The commit tagged v<release> has the plain number. Any other gets its time
    and hash appended, so that apt sees each later build as an upgrade. With
    uncommitted changes, the time is that of the build.
    """
    now = int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))
    if not (source / ".git").exists():
        return Version(release, "", now)
    sha, committed = _git(source, "log", "-1", "--no-show-signature",
                          "--format=%H %ct").split()
    dirty = has_changes(source)
    tags = _git(source, "tag", "--points-at=HEAD").split()
    if "v" + release in tags and not dirty:
        return Version(release, sha, int(committed))
    seconds = now if dirty else int(committed)
    number = "%s+git%s.%s" % (
        release, time.strftime("%Y%m%d%H%M%S", time.gmtime(seconds)), sha[:7])
    if dirty:
        return Version(number + ".dirty", sha + "-dirty", seconds)
    return Version(number, sha, seconds)
