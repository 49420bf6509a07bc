"""The files that can be mutated, and their sites."""

import concurrent.futures
import os
import pathlib

from scenarios.mutate import exclusions
from scenarios.mutate.mutant import Error, Mutant, Site
from scenarios.mutate.rewrite import rewrite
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


class Sources:
    def __init__(self, tree: TreeCopy, paths: list[str], jobs: int) -> None:
        self._root = tree.root
        self._units = tree.units(paths)
        self._execution_root = tree.execution_root()
        self._jobs = jobs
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
        sites: dict[str, list[Site]] = {}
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
                sites |= job.result()
        return sites

    def write_mutants(self, mutants: list[Mutant]) -> None:
        for path in {mutant.site.file for mutant in mutants}:
            own = [mutant for mutant in mutants if mutant.site.file == path]
            (self._root / path).write_bytes(rewrite(self.files[path], own))
