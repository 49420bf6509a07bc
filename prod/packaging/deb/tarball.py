"""The tarball: the files of all packages, for /usr/local, and install.sh."""

import gzip
import os
import pathlib
import re
import shutil
import tarfile
import tempfile

from prod.packaging.deb import version
from prod.packaging.deb.target import NATIVE, Target

PREFIX = "usr/local"


def merge(source: pathlib.Path, stage: pathlib.Path,
          root: pathlib.Path) -> None:
    """Copies all packages in `stage` to root/etc and root/usr/local."""
    prefix = root / PREFIX
    places = {"etc": root / "etc", "lib": prefix / "lib", "usr": prefix}
    for top in sorted(stage.glob("*/*")):
        shutil.copytree(top, places[top.name], symlinks=True,
                        dirs_exist_ok=True)
    # All packages have one version here, so they can share their libraries.
    for private in sorted(prefix.glob("lib/quorate-*")):
        for library in list(private.iterdir()):
            library.replace(prefix / "lib/quorate" / library.name)
        private.rmdir()
        private.symlink_to("quorate")
    for unit in prefix.glob("lib/systemd/system/*.service"):
        if not unit.is_symlink():
            unit.write_text(re.sub(
                r"^(Exec\w+=[-+]*|Documentation=file:)/usr/",
                r"\1/%s/" % PREFIX, unit.read_text(), flags=re.M))
    documents = prefix / "share/doc/quorate"
    shutil.copyfile(source / "LICENSE", documents / "LICENSE")
    shutil.copyfile(source / "prod/packaging/deb/debian/copyright",
                    documents / "copyright")


def add_files(archive: tarfile.TarFile, root: pathlib.Path,
              seconds: int) -> None:
    """Adds what is in `root`, without this machine's users, times and umask."""
    def normalized(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = "root"
        entry.mtime = seconds
        entry.mode = (0o1777 if entry.mode & 0o1000
                      else 0o755 if entry.mode & 0o100 else 0o644)
        return entry

    for name in sorted(os.listdir(root)):
        archive.add(root / name, name, filter=normalized)


def write_archive(root: pathlib.Path, file: pathlib.Path, seconds: int,
                  fast: bool) -> None:
    """Packs what is in `root` as a .tar.gz."""
    with gzip.GzipFile(file, "wb", 1 if fast else 6, mtime=0) as compressed:
        with tarfile.TarFile(mode="w", fileobj=compressed) as archive:
            add_files(archive, root, seconds)


def build(source: pathlib.Path, stage: pathlib.Path, output: pathlib.Path,
          built: version.Version, fast: bool = False,
          target: Target = NATIVE) -> pathlib.Path:
    name = "quorate-" + built.number
    file = output / ("%s-linux-%s.tar.gz" % (name, target.machine))
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory, name)
        merge(source, stage, root)
        shutil.copyfile(source / "prod/packaging/deb/install.sh",
                        root / "install.sh")
        (root / "install.sh").chmod(0o755)
        # It is installed too, for --uninstall.
        shutil.copy(root / "install.sh", root / PREFIX / "share/quorate")
        write_archive(root.parent, file, built.time, fast)
    return file
