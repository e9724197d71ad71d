"""Give the package the version of raftkit.h, which neither a wheel nor an archive contains."""

import runpy
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

VERSION = runpy.run_path("raftkit/_version.py")["__version__"]


def write_version(tree: str) -> None:
    path = Path(tree, "raftkit/_version.py")
    path.unlink(missing_ok=True)  # It may be a hard link to the source.
    path.write_text(f'__version__ = "{VERSION}"\n')


class Build(build_py):
    def run(self) -> None:
        super().run()
        write_version(self.build_lib)


class Archive(sdist):
    def make_release_tree(self, base_dir: str, files: list[str]) -> None:
        super().make_release_tree(base_dir, files)
        write_version(base_dir)


setup(version=VERSION, cmdclass={"build_py": Build, "sdist": Archive})
