"""Runs the cells of the default night one at a time, with quorum queues on a copy of RabbitMQ."""

import fnmatch
import hashlib
import json
import re
import signal
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any


@dataclass(frozen=True)
class Cell:
    id: str
    # Such as `failovers` or `failovers-workload-generated-queues-12`.
    name: str
    scenario: str


@dataclass(frozen=True)
class CellRun:
    # The night's record of the run, as docs/reference/nights.md describes it.
    record: dict[str, Any]
    # The run directory; the store if the run ended in an error.
    directory: Path

    @property
    def error(self) -> str | None:
        return None if self.record["state"] == "finished" else "; ".join(self.record["errors"]) or "failed"


class Night:
    """Each run is a shard of the night with a single cell. So it is judged as in a night, and boots fresh nodes."""

    def __init__(self, stoat: str, home: Path, seed: int, has_storm: bool = False) -> None:
        self.stoat = stoat
        self.seed = seed
        template = subprocess.check_output([stoat, "nightly", "--init"], text=True)
        if has_storm:
            template = template.replace("# - {scenario: storm}", "- {scenario: storm}")
        self.file = home.parent / "nightly.yaml"
        self.file.write_text(overridden(template, seed, {"rabbitmq-home": str(home), "queue-types": "quorum"}))
        listing = subprocess.run(
            [stoat, "nightly", self.file, "--dry-run", "--store", home.parent / "store"],
            capture_output=True, text=True, check=False,
        )
        rows = re.findall(r"^([0-9a-f]{12}) +1  +\S.*?  (\S.*)$", listing.stdout, re.MULTILINE)
        if listing.returncode != 0 or not rows:
            raise SystemExit(f"cannot list the cells of the night:\n{listing.stdout}{listing.stderr}")
        self.cells = [Cell(key, re.sub(r"[^\w.]+", "-", label), label.split(",")[0]) for key, label in rows]
        if left_out := re.search(r"^Scenarios left out:\n(  .*\n)+", listing.stdout, re.MULTILINE):
            print(left_out[0], end="")

    def select(self, patterns: list[str]) -> list[Cell]:
        """The cells that match, or all without patterns. Those with the most varied clients come first."""
        names = [cell.name for cell in self.cells]
        for pattern in patterns:
            if not fnmatch.filter(names, pattern):
                raise SystemExit(f"no cell is named {pattern}; the night has: {' '.join(names)}")
        chosen = [cell for cell in self.cells if any(fnmatch.fnmatch(cell.name, each) for each in patterns or ["*"])]
        drawn = ("generated", "isolated-follower", "busy-links")
        return sorted(chosen, key=lambda cell: (cell.scenario not in drawn, "generated" not in cell.name))

    def workspace(self, parent: Path, purpose: str, *inputs: object) -> Path:
        """A directory for state that is valid only for this build of Stoat, this seed and these inputs."""
        with open(self.stoat, "rb") as program:
            digest = hashlib.file_digest(program, "sha256")
        digest.update(repr(inputs).encode())
        directory = parent.resolve() / f"{purpose}-{self.seed}-{digest.hexdigest()[:8]}"
        directory.mkdir(parents=True, exist_ok=True)
        return directory

    def run(self, cell: Cell, stores: Path, name: str) -> CellRun:
        """Makes a new store whose name begins with `name`, after cleaning up the earlier ones that were killed."""
        earlier = list(stores.glob(f"{name}.*"))
        for store in earlier:
            subprocess.run([self.stoat, "heal", "--runs-directory", store], capture_output=True, check=False)
        store = stores / f"{name}.{len(earlier) + 1}"
        shard = f"{sorted(each.id for each in self.cells).index(cell.id) + 1}/{len(self.cells)}"
        output = run_to_end([self.stoat, "nightly", str(self.file), "--store", str(store), "--shard", shard, "--quiet"])
        for path in store.glob(f"nights/*/records/{cell.id}-*.json"):
            record = json.loads(path.read_text())
            if record["state"] == "finished":
                return CellRun(record, path.parent.parent / "runs" / record["directory"])
            if record["state"] == "failed":
                return CellRun(record, store)
        raise SystemExit(f"the night in {store} did not run the cell {cell.name}:\n{output}")


def overridden(template: str, seed: int, options: dict[str, str]) -> str:
    """The nightly file with one fixed seed, and these options for all cells."""
    text = re.sub(r"^seeds:.*\n", "", template, flags=re.MULTILINE) + f"\nseeds: [{seed}]\n"
    block = re.search(r"^options: *(?:#.*)?\n((?:(?: .*|#.*)?\n)*)", text, re.MULTILINE)
    if block is None:
        if re.search(r"^options:", text, re.MULTILINE):
            raise SystemExit("stoat nightly --init must print each of its options on a line of its own")
        return text + f"options: {json.dumps(options)}\n"
    kept = re.sub(rf"^  ({'|'.join(options)}):.*\n", "", block[1], flags=re.MULTILINE)
    added = "".join(f"  {name}: {json.dumps(value)}\n" for name, value in options.items())
    return text[:block.start(1)] + added + kept + text[block.end(1):]


def run_to_end(command: list[str]) -> str:
    """Returns the output. A signal ends this script only after Stoat has had one signal, and stopped its nodes."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda received, _: sys.exit(128 + received))
    with subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        start_new_session=True,
    ) as process:
        try:
            return process.communicate()[0]
        except SystemExit:
            process.terminate()
            process.communicate()
            raise
