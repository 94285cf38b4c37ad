"""Copies of an installed RabbitMQ, and the mutants in them."""

import os
import shutil
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path

HERE = Path(__file__).resolve().parent
# In an assignment or a hit: the calls that mutant.erl cannot attribute to a queue.
NO_QUEUE = ""
# Functions that every queue calls.
HOT_FUNCTIONS = [
    "rabbit_fifo, apply, 3",
    "rabbit_fifo, checkout, 5",
    "rabbit_fifo_client, enqueue, 4",
    "rabbit_fifo_client, handle_ra_event, 4",
    "rabbit_fifo_client, transform_msgs, 3",
    "ra_server, handle_follower, 2",
    "ra_server, handle_leader, 2",
]
# A mutant that acts in every queue is the last to be suspected, so most placebos act in only one of so many.
RARITIES = [1, 3, 10, 30]


class BrokerCopy:
    """A copy of an installed RabbitMQ, whose modules may be replaced."""

    def __init__(self, version: str, directory: Path) -> None:
        installed = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "stoat", f"rabbitmq-{version}")
        if not installed.is_dir():
            raise SystemExit(f"RabbitMQ {version} is not installed; run stoat rabbitmq install {version}")
        self.home = directory / "home"
        shutil.copytree(installed / "home", self.home)
        (directory / "erlang").symlink_to(installed / "erlang")
        # Added modules are installed here, and keep their files beside them.
        (self.files,) = self.home.glob("plugins/ra-*/ebin")

    def rebuild(self, script: str, *arguments: str | Path) -> str:
        """Runs an escript on the copy, with the release's own Erlang, and returns its output."""
        escript = self.home.parent / "erlang/bin/escript"
        command = [escript, HERE / script, self.home / "plugins", *arguments]
        result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
        if result.returncode != 0:
            raise SystemExit(f"{script} failed\n{result.stdout}")
        return result.stdout


class MutatedBroker(BrokerCopy):
    """A copy in which the mutants of a file can be switched on by queue. Nodes must boot after each assignment."""

    def __init__(self, version: str, source: Path, directory: Path, placebos: int = 0) -> None:
        super().__init__(version, directory)
        self.placebos = [f"placebo_{number + 1}" for number in range(placebos)]
        added = directory / "placebos.erl"
        added.write_text(placebo_module(self.placebos))
        planted = self.rebuild("plant.erl", HERE / "mutant.erl", source, added).split()
        self.mutants = [name for name in planted if name not in self.placebos]
        pairs = [frozenset(line.split()) for line in (self.files / "rivals").read_text().splitlines()]
        self.rivals = {pair for pair in pairs if pair.isdisjoint(self.placebos)}

    def assign(self, mutants_by_queue: Mapping[str, str]) -> None:
        self._write((f'"{queue}"', mutant) for queue, mutant in mutants_by_queue.items())

    def assign_groups(self, mutants_by_group: Mapping[str, list[str]], everywhere: list[str]) -> None:
        """A group is a queue with its dead-letter and bound queues, in both stages of a run."""
        terms = [("every_queue", mutant) for mutant in everywhere]
        for group, mutants in mutants_by_group.items():
            where = "no_queue" if group == NO_QUEUE else f'{{group, "{group}"}}'
            terms += [(where, mutant) for mutant in mutants]
        self._write(terms)

    def _write(self, terms: Iterable[tuple[str, str]]) -> None:
        (self.files / "assignments").write_text("".join(f"{{{where}, {mutant}}}.\n" for where, mutant in terms))
        (self.files / "hits").write_text("")

    def hits_by_queue(self) -> dict[str, list[str]]:
        hits: dict[str, list[str]] = {}
        for line in sorted(set((self.files / "hits").read_text().splitlines())):
            mutant, _, queue = line.partition(" ")
            hits.setdefault(queue, []).append(mutant)
        return hits

    def hits(self) -> set[str]:
        return {mutant for mutants in self.hits_by_queue().values() for mutant in mutants}


def placebo_module(names: list[str]) -> str:
    lines = ["-module(placebos).", "-compile([export_all, nowarn_export_all])."]
    for number, name in enumerate(names):
        function, rarity = HOT_FUNCTIONS[number % len(HOT_FUNCTIONS)], RARITIES[number % len(RARITIES)]
        lines.append(f"{name}() -> {{{function}}}.")
        lines.append(f"{name}(Original, Arguments) -> mutant:placebo(Original, Arguments, {rarity}).")
    return "\n".join(lines) + "\n"
