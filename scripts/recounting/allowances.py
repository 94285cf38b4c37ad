"""Queues whose policy or clients allow losses or duplicates.

The recount finds the missing messages, but does not decide which of them a policy explains. It
checks the sums that do not depend on that, and names the figures that it leaves out.
"""

Figures = dict[str, int | str]

LOSSES = ("lost", "dropped-unacknowledged", "lost-dead-letter")
ALLOWED = ("dropped-by-policy", "lost-by-client-choice")
UNDRAINED = ("undrained-confirmed",)
RECEIVED = ("delivered", "dead-lettered")
# A delivery limit changes where a quorum queue puts requeued messages.
OVERTAKING = ("overtaking-deliveries", "overtaken", "most-overtaken")


def total(figures: Figures, names: tuple[str, ...]) -> int:
    """The sum of those of the named figures that are present."""
    return sum(int(figures.get(name, 0)) for name in names)


def left_out(stored: Figures, kind: str, has_open_losses: bool) -> list[str]:
    """The stored figures that are not recomputed one by one.

    With `has_open_losses`, the recount cannot tell a lost message from an unaccounted one.
    """
    names = ["resent", "duplicated-by-resend", "undecided-copies"]
    if has_open_losses:
        names += [*LOSSES, *UNDRAINED, "undrained", "unaccounted"]
    if "dropped-after-delivery" in stored:
        names += [*ALLOWED, "dropped-after-delivery"]
        names += [name for name in stored if name.startswith("longest-without-kept")]
    if total(stored, ALLOWED):
        names += [*LOSSES, *RECEIVED, "unaccounted"]
    if kind == "quorum" and "dropped-by-policy" in stored:
        names += OVERTAKING
    return sorted(name for name in names if name in stored)


def sums(stored: Figures, counted: Figures, has_open_losses: bool) -> list[tuple[str, int, int]]:
    """The name, stored value and recounted value of each sum that includes allowed losses."""
    if "dropped-after-delivery" not in stored and not has_open_losses:
        return []
    return [
        ("missing messages", total(stored, LOSSES + ALLOWED + UNDRAINED),
         total(counted, LOSSES + UNDRAINED)),
        ("received messages", total(stored, (*RECEIVED, "dropped-after-delivery")),
         total(counted, RECEIVED)),
    ]
