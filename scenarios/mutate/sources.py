"""The files that can be mutated, and their sites."""

import concurrent.futures
import os
import pathlib

from scenarios.mutate import exclusions
from scenarios.mutate.mutant import Mutant, Site
from scenarios.mutate.rewrite import rewrite
from scenarios.mutate.sites import find_sites
from scenarios.mutate.tree_copy import TreeCopy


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
                if wanted := {p: self.files[p] for p in files if p in paths}:
                    jobs.append(pool.submit(find_sites, wanted, flags))
            for job in jobs:
                sites |= job.result()
        return sites

    def write_mutants(self, mutants: list[Mutant]) -> None:
        for path in {mutant.site.file for mutant in mutants}:
            own = [mutant for mutant in mutants if mutant.site.file == path]
            (self._root / path).write_bytes(rewrite(self.files[path], own))
