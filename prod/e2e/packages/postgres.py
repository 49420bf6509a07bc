"""The PostgreSQL of prod/examples/postgres, for the hosts of founded.py.

    layer = postgres.layer()  # This may download, so it comes first.
    ...
    postgres.push(site.registry, layer)
    founded.write(host, postgres.files("shop"))

shop/compose.yaml can then say `include: [postgres/compose.yaml]`.
"""

import io
import pathlib
import re
import tarfile

from prod.e2e.images import registry
from prod.e2e.packages import debian_trees, founded

EXAMPLE = pathlib.Path("prod/examples/postgres")
IMAGE = founded.REGISTRY + "/patroni"
PASSWORD = "only-for-tests"
# image.sh removes the package's database too. The JIT compiler is optional,
# and is a third of what each host would unpack.
_LEFT_OUT = re.compile(
    "var/lib/postgresql/15|libLLVM|libz3|llvmjit|lib/bitcode")


def image() -> pathlib.Path:
    """Has the packages that image.sh lists."""
    [packages] = re.findall(r"^packages=(.*)",
                            (EXAMPLE / "image.sh").read_text(), re.M)
    return debian_trees.image(*packages.split(","),
                              declared_as="postgres image")


def layer() -> bytes:
    return slim(image().read_bytes())


def slim(root: bytes) -> bytes:
    whole = io.BytesIO(root)
    kept = io.BytesIO()
    with tarfile.open(fileobj=whole) as source, \
            tarfile.open(fileobj=kept, mode="w") as target:
        for member in source:
            if not _LEFT_OUT.search(member.name) and not member.isdev():
                target.addfile(member, source.extractfile(member)
                               if member.isfile() else None)
    return kept.getvalue()


def push(destination: registry.Registry, root: bytes) -> None:
    destination.push(IMAGE.rpartition("/")[2], [root])


def files(directory: str) -> dict[str, str]:
    """The example and its variables, for the project in that directory."""
    example = {f"{directory}/postgres/{file.name}": file.read_text()
               for file in EXAMPLE.iterdir() if file.is_file()}
    variables = f"POSTGRES_IMAGE={IMAGE}\nPOSTGRES_PASSWORD={PASSWORD}\n"
    return {**example, f"{directory}/.env": variables}
