"""Lays out the files of each package, as they are installed on Debian."""

import hashlib
import pathlib
import shutil
import time

from prod.packaging.deb import libraries, programs, version
from prod.packaging.deb.target import NATIVE, Target
from prod.packaging.manual import formats, help_text

# Package to the files that it takes from prod/packaging/deb/systemd.
_SERVICES = {
    "quorate": ("mesos-master.*", "mesos-agent.*", "mesos-containers.service",
                "mesos-backup.*", "mesos-shutdown.service",
                "mesos-renew.service", "mesos.default", "quorate.default",
                "system-slice.conf"),
    "quorate-marathon": ("marathon.*",),
    "quorate-chronos": ("chronos.*",),
    "quorate-haproxy": ("marathon-haproxy.*", "marathon-floating-address.*"),
    "quorate-dns": ("marathon-dns.*",),
}
_DESTINATIONS = {
    ".service": "lib/systemd/system/{}.service",
    ".path": "lib/systemd/system/{}.path",
    ".timer": "lib/systemd/system/{}.timer",
    ".preset": "lib/systemd/system-preset/80-{}.preset",
    ".default": "etc/default/{}",
    ".sysusers": "usr/lib/sysusers.d/{}.conf",
    ".conf": "lib/systemd/system/system.slice.d/50-quorate.conf",
}
# Package to its empty directories in /etc, for files of flags.
_SETTINGS = {
    "quorate": ("mesos", "mesos-agent", "mesos-master", "mesos-slave"),
    "quorate-marathon": ("marathon/conf",),
    "quorate-chronos": ("chronos/conf",),
    "quorate-haproxy": ("marathon-haproxy/conf",),
    "quorate-dns": ("marathon-dns/conf",),
}
# The files of prod/packaging/deb/etc, for other programs of the host.
_FOR_OTHERS = {
    "quorate-container.apparmor": "etc/apparmor.d/quorate-container",
    "docker-registry.conf":
        "lib/systemd/system/docker-registry.service.d/50-quorate.conf",
    "quorate.needrestart": "etc/needrestart/conf.d/quorate.conf",
}
# The files of prod/packaging/monitoring, by their directory in the package.
_MONITORING = {
    "etc/quorate/monitoring": ("prometheus.yml", "targets.yml", "rules.yml",
                               "rules_test.yml"),
    "usr/share/quorate/monitoring": ("dashboard.json",),
}
# Linked statically into mesos-init and mesos-executor.
_LINKED_IN = {"quorate": ("libc6", "libstdc++6")}


def new_file(path: pathlib.Path) -> pathlib.Path:
    """Makes the directory of `path`."""
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


def _add_command(program: programs.Program, page: help_text.Help,
                 root: pathlib.Path, built: version.Version) -> None:
    name = program.name
    section = program.manual_section
    manual = root / ("usr/share/man/man%d/%s.%d" % (section, name, section))
    new_file(manual).write_text(formats.manual_page(
        page, page.summary or program.summary, section, built.number,
        time.strftime("%Y-%m-%d", time.gmtime(built.time))))
    completion = root / "usr/share/bash-completion/completions" / name
    new_file(completion).write_text(
        formats.bash_completion(page, program.aliases))
    new_file(root / "usr/share/zsh/vendor-completions" / ("_" + name)
             ).write_text(formats.zsh_completion(page, program.aliases))
    for command in (name, *program.aliases):
        new_file(root / "usr" / program.path / command).symlink_to(
            pathlib.Path("..", programs.DIRECTORY.removeprefix("usr/"), name))
    for alias in program.aliases:
        manual.with_stem(alias).symlink_to(manual.name)
        completion.with_name(alias).symlink_to(name)


def _libraries_link(stage: pathlib.Path) -> pathlib.Path:
    """The link to the libraries of the package quorate, which is named after
    their content."""
    directory = stage / "quorate/usr/lib/quorate"
    digest = hashlib.sha256()
    for library in sorted(directory.iterdir()):
        digest.update(library.read_bytes())
    return directory.with_suffix("." + digest.hexdigest()[:16])


def _add_programs(package: str, binaries: pathlib.Path, root: pathlib.Path,
                  built: version.Version, target: Target) -> None:
    """Each package has its own copy of the libraries, so that it can be
    installed, upgraded and downgraded alone. To save memory, its programs
    prefer those of the package quorate, if that has the same ones."""
    directories = [package]
    if package != "quorate":
        directories.insert(0, _libraries_link(root.parent).name)
    runpath = ":".join("$ORIGIN/../../lib/" + each for each in directories)
    bundled = []
    for program in programs.PROGRAMS:
        if program.package != package:
            continue
        binary = binaries / program.name
        copy = new_file(root / programs.DIRECTORY / program.name)
        programs.copy_with_git_sha(binary, copy, built.git_sha, target)
        bundled += libraries.bundle(copy, root / "usr/lib" / package, runpath,
                                    target)
        if program.path:
            _add_command(program, help_text.read(binary, target.emulator), root,
                         built)
    names = [*libraries.owners(bundled, target), *_LINKED_IN.get(package, ())]
    libraries.write_notices(libraries.describe(names, target),
                            root / "usr/share/doc" / package / "bundled",
                            target)


def lay_out(source: pathlib.Path, binaries: pathlib.Path, stage: pathlib.Path,
            built: version.Version, target: Target = NATIVE) -> None:
    """Fills stage/PACKAGE. `source` is the root of the repository."""
    shutil.copytree(source / "docs", stage / "quorate/usr/share/doc/quorate",
                    ignore=shutil.ignore_patterns("BUILD.bazel"),
                    copy_function=shutil.copyfile)
    shutil.copyfile(source / "CHANGELOG.md",
                    stage / "quorate/usr/share/doc/quorate/CHANGELOG.md")
    for file in (source / "prod/examples/postgres").glob("*.*"):
        shutil.copy(file, new_file(
            stage / "quorate/usr/share/quorate/examples/postgres" / file.name))
    for package, patterns in _SERVICES.items():
        _add_programs(package, binaries, stage / package, built, target)
        for pattern in patterns:
            for file in (source / "prod/packaging/deb/systemd").glob(pattern):
                path = _DESTINATIONS[file.suffix].format(file.stem)
                shutil.copyfile(file, new_file(stage / package / path))
        for path in _SETTINGS[package]:
            (stage / package / "etc" / path).mkdir(parents=True)
    for name, path in _FOR_OTHERS.items():
        shutil.copyfile(source / "prod/packaging/deb/etc" / name,
                        new_file(stage / "quorate" / path))
    _libraries_link(stage).symlink_to("quorate")
    (stage / "quorate/lib/systemd/system/mesos-slave.service").symlink_to(
        "mesos-agent.service")
    shutil.copy(source / "prod/cmd/haproxy/floating_address.sh",
                stage / "quorate-haproxy" / programs.DIRECTORY)
    shutil.copy(source / "prod/packaging/deb/reclaim_port.sh",
                stage / "quorate" / programs.DIRECTORY)
    for path, names in _MONITORING.items():
        for name in names:
            shutil.copyfile(
                source / "prod/packaging/monitoring" / name,
                new_file(stage / "quorate-monitoring" / path / name))
