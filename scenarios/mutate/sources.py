"""The files that can be mutated, and their sites."""

import concurrent.futures
import dataclasses
import hashlib
import json
import os
import pathlib

from scenarios.mutate import exclusions
from scenarios.mutate.mutant import Error, Mutant, Site
from scenarios.mutate.rewrite import rewrite
from scenarios.mutate.saved_draw import write_json
from scenarios.mutate.sites import find_sites
from scenarios.mutate.tree_copy import TreeCopy


def find_sites_in_unit(unit: dict[str, bytes], paths: list[str],
                       flags: list[str]) -> dict[str, list[Site]]:
    """Returns the sites of those files of a unit that are in `paths`."""
    wanted = {path: data for path, data in unit.items() if path in paths}
    try:
        return find_sites(wanted, flags)
    except Error:
        # A file may rely on the headers that another one includes.
        sites = find_sites(unit, flags)
        return {path: sites[path] for path in wanted}


class SiteCache:
    """The sites of each file, by its contents and the code that finds them."""

    def __init__(self, directory: pathlib.Path) -> None:
        directory.mkdir(exist_ok=True)
        self._directory = directory
        self._finder = b"".join(
            pathlib.Path(__file__).with_stem(name).read_bytes()
            for name in ("exclusions", "mutant", "sites", "syntax"))

    def _entry(self, path: str, data: bytes) -> pathlib.Path:
        key = hashlib.sha256(self._finder + path.encode() + data)
        return self._directory / key.hexdigest()

    def read(self, files: dict[str, bytes]) -> dict[str, list[Site]]:
        return {path: list(map(Site.from_json, json.loads(entry.read_bytes())))
                for path, data in files.items()
                if (entry := self._entry(path, data)).exists()}

    def write(self, path: str, data: bytes, sites: list[Site]) -> None:
        write_json(self._entry(path, data), [*map(dataclasses.asdict, sites)])


class Sources:
    def __init__(self, tree: TreeCopy, paths: list[str], jobs: int) -> None:
        self._root = tree.root
        self._units = tree.units(paths)
        self._execution_root = tree.execution_root()
        self._jobs = jobs
        self._cache = SiteCache(tree.root.with_name("sites"))
        # The contents without mutants. Generated files are not in the tree.
        self.files = {
            path: (tree.root / path).read_bytes()
            for files, _ in self._units for path in files
            if not path.startswith("bazel-out/") and
            not exclusions.excludes_file(path)}

    def under(self, directory: str) -> dict[str, bytes]:
        return {path: data for path, data in self.files.items()
                if pathlib.Path(path).is_relative_to(directory)}

    def parse(self, paths: list[str]) -> dict[str, list[Site]]:
        """Parses those of the files together that the build joins too."""
        sites = self._cache.read({path: self.files[path] for path in paths})
        paths = [path for path in paths if path not in sites]
        with concurrent.futures.ProcessPoolExecutor(
                self._jobs, initializer=os.chdir,
                initargs=(self._execution_root,)) as pool:
            jobs = []
            for files, flags in self._units:
                if set(files) & set(paths):
                    unit = {path: (self._execution_root / path).read_bytes()
                            for path in files}
                    jobs.append(
                        pool.submit(find_sites_in_unit, unit, paths, flags))
            for job in jobs:
                for path, found in job.result().items():
                    self._cache.write(path, self.files[path], found)
                    sites[path] = found
        return sites

    def write_mutants(self, mutants: list[Mutant]) -> None:
        for path in {mutant.site.file for mutant in mutants}:
            own = [mutant for mutant in mutants if mutant.site.file == path]
            (self._root / path).write_bytes(rewrite(self.files[path], own))
