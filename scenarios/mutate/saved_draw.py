"""A draw on disk, so that its mutants can be tried again after a repair."""

import dataclasses
import json
import pathlib

from scenarios.mutate.mutant import Error, Mutant, Site


def write_json(path: pathlib.Path, value: object) -> None:
    partial = path.with_suffix(".partial")
    partial.write_text(json.dumps(value, indent=1), encoding="utf-8")
    partial.replace(path)


@dataclasses.dataclass
class SavedDraw:
    mutants: list[Mutant]
    caught: list[int]  # The mutants that the first trial has caught.
    # These select the switches of a draw with --since.
    since: str | None = None
    directories: list[str] = dataclasses.field(default_factory=list)

    def write(self, path: pathlib.Path) -> None:
        write_json(path, dataclasses.asdict(self))


def read_draw(path: pathlib.Path) -> SavedDraw:
    if not path.exists():
        raise Error(f"{path} does not exist; give the --seed of a draw that "
                    "was made in this checkout")
    saved = json.loads(path.read_text(encoding="utf-8"))
    saved["mutants"] = [Mutant(**each | {"site": Site.from_json(each["site"])})
                        for each in saved["mutants"]]
    return SavedDraw(**saved)
