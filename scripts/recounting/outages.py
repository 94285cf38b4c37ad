"""Outages that last from a failed or unanswered publish until the next confirm."""

from operator import itemgetter
from typing import Any

from recounting.history import History

# Its beginning, its end, and the place in the history of what ended it.
Span = tuple[int, int, float]


def find(history: History, side: list[Any], end: tuple[int, float],
         came: dict[str, int]) -> tuple[list[Span], list[Span], list[int]]:
    """The outages of some publishes, the same ignoring the confirms of messages that never came,
    and the times of those confirms.

    `end` is the time and place of the end of the load.
    """
    marks = [(m.order, m.invoked, None) for m in side]
    marks += [(m.end_order, m.ended, m) for m in side if m.end_order < float("inf")]
    found: list[tuple[Span, bool]] = []
    late: list[int] = []
    since, waiting, last, served = None, 0, 0, None
    for order, at, ended in sorted(marks, key=itemgetter(0)):
        if ended is None:
            since, waiting = at if since is None else since, waiting + 1
            continue
        waiting, last = waiting - 1, at
        if ended.end == "confirmed":
            if since is not None:
                found.append(((since, at, order), ended.id not in came))
            elif ended.id in came:
                late.append(at)
            since, served = at if waiting and order < end[1] else None, ended
    last = history.events[-1]["at"] if waiting else last
    if since is not None and not _waits_only_elsewhere(history, side, served):
        found.append(((since, last, float("inf")), False))
    missing = [span[1] for span, is_missing in found if is_missing]
    return [span for span, _ in found], _joined(found, min(late, default=last)), missing


def _waits_only_elsewhere(history: History, side: list[Any], served: Any) -> bool:
    """Whether only earlier publishes through other nodes were open at the last confirm."""
    if served is None:
        return False
    node = history.clients[served.client]["node"]
    return not any(m.order > served.end_order for m in side) and not any(
        m.end_order > served.end_order and history.clients[m.client]["node"] == node for m in side)


def _joined(found: list[tuple[Span, bool]], end: int) -> list[Span]:
    spans: list[Span] = []
    continues = False
    for span, is_missing in found:
        spans.append((spans.pop()[0], span[1], span[2]) if continues else span)
        continues = is_missing
    if continues:
        spans.append((spans[-1][0], end, spans.pop()[2]))
    return spans
