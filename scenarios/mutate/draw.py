"""Draws mutants at random, and finds them again after the sources changed."""

import dataclasses
import hashlib
import json
import random
from typing import Callable

from scenarios.mutate.mutant import Error, Mutant, Operator, Site

MAX_MUTANTS = 10000
_MAX_SWITCHES = 60000  # They must fit into the table of switches.cc.

# Returns the sites of each of these files. It is slow, so it gets only those
# that a draw needs.
Parse = Callable[[list[str]], dict[str, list[Site]]]


def _digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def _draw_sites(files: dict[str, bytes], count: int, rng: random.Random,
                parse: Parse) -> list[Site]:
    """Draws a file by its number of statements, and then one of its sites."""
    weights = {path: files[path].count(b";") + 1 for path in sorted(files)}
    left: dict[str, list[Site]] = {}
    drawn: list[Site] = []
    while len(drawn) < count and weights:
        paths = rng.choices(list(weights), list(weights.values()),
                            k=count - len(drawn))
        for path, sites in parse(sorted(set(paths) - set(left))).items():
            left[path] = [s for s in sites if s.operator != Operator.PROBE]
        for path in paths:
            if left[path]:
                drawn.append(left[path].pop(rng.randrange(len(left[path]))))
            else:
                weights.pop(path, None)
    return sorted(drawn, key=lambda site: (site.file, site.begin))


def draw(directories: dict[str, dict[str, bytes]], count: int, seed: int,
         parse: Parse) -> list[Mutant]:
    """Draws the same number from each directory, or all that it has.

    `directories` has the contents of the files of each directory.
    """
    mutants: list[Mutant] = []
    for index, (directory, files) in enumerate(directories.items()):
        share = len(range(index, count, len(directories)))
        rng = random.Random(f"{seed} {directory}")
        for site in _draw_sites(files, share, rng, parse):
            mutants.append(Mutant(len(mutants) + 1, directory, site,
                                  _digest(files[site.file])))
    return mutants


def number_all(directories: dict[str, dict[str, bytes]],
               sites: dict[str, list[Site]]) -> list[Mutant]:
    """Gives each site a switch.

    Its number is a hash, so that an edit recompiles no other file.
    """
    switches: dict[int, Mutant] = {}
    for directory, files in directories.items():
        for path in sorted(files.keys() & sites.keys()):
            digest = _digest(files[path])
            for site in sites[path]:
                name = json.dumps([path, site.identity()]).encode()
                number = 10**8 + int(_digest(name), 16) % (9 * 10**8)
                while number in switches:
                    number += 1
                switches[number] = Mutant(number, directory, site, digest)
    if len(switches) > _MAX_SWITCHES:
        raise Error(f"the added lines need more than {_MAX_SWITCHES} switches; "
                    "name a later commit or fewer directories")
    return list(switches.values())


def draw_uniformly(switches: list[Mutant], count: int,
                   seed: int) -> list[Mutant]:
    mutable = [s for s in switches if s.site.operator != Operator.PROBE]
    drawn = random.Random(seed).sample(mutable, min(count, len(mutable)))
    return sorted(drawn, key=lambda each: (each.site.file, each.site.begin))


def relocate(mutants: list[Mutant], files: dict[str, bytes],
             parse: Parse) -> list[Mutant]:
    """Returns the mutants whose code is still in `files`, at its new place."""
    present = [each for each in mutants if each.site.file in files]
    edited = parse(sorted({each.site.file for each in present
                           if each.digest != _digest(files[each.site.file])}))
    found = []
    for mutant in present:
        path = mutant.site.file
        found += [
            dataclasses.replace(mutant, site=site, digest=_digest(files[path]))
            for site in edited.get(path, [mutant.site])
            if site.identity() == mutant.site.identity()]
    return found
