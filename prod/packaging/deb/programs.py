"""Which package has which program, and how a program is installed."""

import dataclasses
import pathlib
import subprocess
import tempfile

from prod.packaging.deb.target import NATIVE, Target

# All programs are here, because they look for each other beside themselves.
# The commands on the PATH are symbolic links.
DIRECTORY = "usr/libexec/quorate"

# See core/base/build/git_sha.cc.
_GIT_SHA_SECTION = ".quorate_git_sha"
_GIT_SHA_BYTES = 80


@dataclasses.dataclass(frozen=True)
class Program:
    name: str
    package: str
    # "bin" or "sbin"; empty for a helper that another program starts.
    path: str = ""
    aliases: tuple[str, ...] = ()
    # For the manual page, if the program's --help has no summary.
    summary: str = ""

    @property
    def manual_section(self) -> int:
        return 8 if self.path == "sbin" else 1


PROGRAMS = (
    Program("mesos-master", "quorate", "sbin"),
    Program("mesos-agent", "quorate", "sbin", aliases=("mesos-slave",)),
    Program("mesos", "quorate", "bin",
            summary="inspects and operates a cluster"),
    Program("mesos-execute", "quorate", "bin"),
    Program("mesos-local", "quorate", "bin"),
    Program("mesos-log", "quorate", "bin",
            summary="inspects, backs up and repairs a replicated log"),
    Program("mesos-containerizer", "quorate"),
    Program("mesos-executor", "quorate"),
    Program("mesos-fetcher", "quorate"),
    Program("mesos-init", "quorate"),
    Program("mesos-resolver", "quorate"),
    Program("mesos-simulate", "quorate"),
    Program("mesos-unpack", "quorate"),
    Program("marathon", "quorate-marathon", "bin"),
    Program("chronos", "quorate-chronos", "bin"),
    Program("marathon-haproxy", "quorate-haproxy", "sbin"),
    Program("marathon-dns", "quorate-dns", "sbin"),
)


def copy_with_git_sha(source: pathlib.Path, target: pathlib.Path,
                      git_sha: str, system: Target = NATIVE) -> None:
    """Copies a program without its symbols. If it reports a commit, the copy
    reports `git_sha`."""
    sections = subprocess.check_output(
        ["readelf", "--wide", "--section-headers", source], text=True)
    with tempfile.NamedTemporaryFile() as content:
        content.write(git_sha.encode().ljust(_GIT_SHA_BYTES, b"\0"))
        content.flush()
        update = ["--update-section=%s=%s" % (_GIT_SHA_SECTION, content.name)]
        subprocess.run(
            [system.objcopy, "--strip-unneeded", "--remove-section=.comment",
             *(update if _GIT_SHA_SECTION in sections else []),
             str(source), str(target)], check=True)
    target.chmod(0o755)
