"""A draw on disk, so that its mutants can be tried again after a repair."""

import dataclasses
import json
import pathlib

from scenarios.mutate.mutant import Error, Mutant, Operator, Site


@dataclasses.dataclass
class SavedDraw:
    mutants: list[Mutant]
    caught: list[int]  # The mutants that the first trial has caught.

    def write(self, path: pathlib.Path) -> None:
        partial = path.with_suffix(".partial")
        partial.write_text(json.dumps(dataclasses.asdict(self), indent=1),
                           encoding="utf-8")
        partial.replace(path)


def read_draw(path: pathlib.Path) -> SavedDraw:
    if not path.exists():
        raise Error(f"{path} does not exist; give the --seed of a draw that "
                    "was made in this checkout")
    saved = json.loads(path.read_text(encoding="utf-8"))
    for mutant in saved["mutants"]:
        site = mutant["site"]
        mutant["site"] = Site(**site | {"operator": Operator(site["operator"])})
    return SavedDraw([Mutant(**each) for each in saved["mutants"]],
                     saved["caught"])
