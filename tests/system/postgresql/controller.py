"""controller.py - run a member of raftkit for Patroni's feature tests.

features.sh imports this at the end of a copy of their environment.py, and
passes their base class.
"""

from __future__ import annotations

import json
import subprocess
from typing import Any

import psutil

ENDPOINT = "127.0.0.1:7400"


def output_of(*command: str) -> str | None:
    result = subprocess.run(command, capture_output=True, text=True,
                            check=False)
    return result.stdout if result.returncode == 0 else None


def register(base: Any) -> type:
    """Patroni finds the class among the subclasses, by its name."""

    class RaftkitController(base):
        def _start(self) -> Any:
            # An outage calls suspend() and resume() on this.
            return psutil.Popen(
                ["raft-node", "serve", "--id=1", "--new-cluster", "-l",
                 ENDPOINT, "-D", f"{self._work_directory}/member"],
                stdout=self._log, stderr=subprocess.STDOUT)

        def _is_accessible(self) -> bool:
            return output_of("curl", "-sf", f"{ENDPOINT}/leaderz") is not None

        def query(self, key: str, scope: str = "batman",
                  group: int | None = None) -> str | None:
            path = self.path(key, scope, group)
            return output_of("curl", "-sf", f"{ENDPOINT}/v1/keys{path}")

        def cleanup_service_tree(self) -> None:
            keys = subprocess.check_output(
                ["curl", "-sSf", f"{ENDPOINT}/v1/keys?prefix=service/"])
            for line in keys.splitlines():
                url = f"{ENDPOINT}/v1/keys/{json.loads(line)['key']}"
                output_of("curl", "-s", "-X", "DELETE", url)

    return RaftkitController
