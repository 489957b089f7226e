#!/usr/bin/env python3
"""Prints the rows that `compare` in deploy/bench/lib has recorded, as a table.

Usage: ratios.py table FILE
"""
import sys
from dataclasses import dataclass


@dataclass(frozen=True)
class Row:
    """One piece of work, measured with Martlet and with a peer."""

    what: str
    ours: float
    peer: str
    theirs: float
    more_is_better: bool

    @property
    def lead(self) -> float:
        """How many times better Martlet is. Below 1, the peer is better."""
        above, below = (self.ours, self.theirs) if self.more_is_better else (self.theirs, self.ours)
        return above / below


def read(path: str) -> list[Row]:
    """Reads the rows of a file, and exits at the first line that is not one."""
    rows = []
    with open(path, encoding="utf-8") as file:
        for index, line in enumerate(file, 1):
            if line.startswith("#") or not line.strip():
                continue
            try:
                what, ours, peer, theirs, better = line.rstrip("\n").split("\t")
                row = Row(what, float(ours), peer, float(theirs), {"more": True, "less": False}[better])
            except (KeyError, ValueError):
                sys.exit(f"{path}:{index}: expected WHAT, OURS, PEER, THEIRS and `more` or `less`, separated by tabs")
            if not (row.ours > 0 and row.theirs > 0):
                sys.exit(f"{path}:{index}: a ratio needs two figures above 0")
            rows.append(row)
    if not rows:
        sys.exit(f"{path} has no rows")
    return rows


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def table(rows: list[Row]) -> str:
    lines = [("", "Martlet", "peer", "", "lead", "")]
    for row in rows:
        verdict = "behind" if row.lead < 1 else ""
        lines.append((row.what, number(row.ours), number(row.theirs), row.peer, f"{row.lead:.2f}", verdict))
    widths = [max(map(len, column)) for column in zip(*lines)]
    return "\nMartlet beside its peers. The lead says how many times better Martlet is.\n" + "\n".join(
        "  ".join(f"{cell:{side}{width}}" for cell, side, width in zip(line, "<>><><", widths)).rstrip()
        for line in lines
    )


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] != "table":
        sys.exit(__doc__)
    print(table(read(sys.argv[2])))
