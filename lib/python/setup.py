"""Give the package the version of raftkit.h, which a wheel does not contain."""

import runpy
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py

VERSION = runpy.run_path("raftkit/_version.py")["__version__"]


class Build(build_py):
    def run(self) -> None:
        super().run()
        Path(self.build_lib, "raftkit/_version.py").write_text(f'__version__ = "{VERSION}"\n')


setup(version=VERSION, cmdclass={"build_py": Build})
