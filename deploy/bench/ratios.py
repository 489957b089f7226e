#!/usr/bin/env python3
"""Prints the rows that `compare` in deploy/bench/lib has recorded.

ratios.py table FILE    all rows
ratios.py chart FILE    an SVG with a bar for each piece of work, beside the peer that does it best
"""
import html
import math
import sys
from dataclasses import dataclass

# These colours have enough contrast on white and on dark backgrounds.
TEXT, AHEAD, BEHIND = "#747d88", "#2f8fd8", "#d9772b"
WIDTH, TOP, ROW_HEIGHT = 870, 48, 19
BARS_LEFT, BARS_RIGHT = 345, 555
# Runs differ by this much, so a smaller lead counts as level.
SMALLEST_LEAD: float = 1.2


@dataclass(frozen=True)
class Row:
    """One piece of work, measured with Martlet and with a peer."""

    what: str
    ours: float
    peer: str
    theirs: float
    more_is_better: bool

    @property
    def has_lead(self) -> bool:
        """False if a run was too short for one of the figures."""
        return self.ours > 0 and self.theirs > 0

    @property
    def lead(self) -> float:
        """How many times better Martlet is. Below 1, the peer is better."""
        above, below = (self.ours, self.theirs) if self.more_is_better else (self.theirs, self.ours)
        return above / below

    @property
    def verdict(self) -> str:
        """`behind` or `level`, and empty for a clear lead."""
        return "behind" if self.lead < 1 else "level" if self.lead < SMALLEST_LEAD else ""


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
            rows.append(row)
    if not any(row.has_lead for row in rows):
        sys.exit(f"{path} has no row with two figures above 0")
    return rows


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def table(rows: list[Row]) -> str:
    lines = [("", "Martlet", "peer", "", "lead", "")]
    for row in rows:
        lead, verdict = (f"{row.lead:.2f}", row.verdict) if row.has_lead else ("-", "no figure")
        lines.append((row.what, number(row.ours), number(row.theirs), row.peer, lead, verdict))
    widths = [max(map(len, column)) for column in zip(*lines)]
    return "\nMartlet beside its peers. The lead says how many times better Martlet is.\n" + "\n".join(
        "  ".join(f"{cell:{side}{width}}" for cell, side, width in zip(line, "<>><><", widths)).rstrip()
        for line in lines
    )


def against_best_peers(rows: list[Row]) -> list[Row]:
    """For each piece of work, the row with the smallest lead."""
    works = dict.fromkeys(row.what for row in rows)
    return [min((row for row in rows if row.what == what), key=lambda row: row.lead) for what in works]


def chart(rows: list[Row]) -> str:
    rows = sorted(against_best_peers([row for row in rows if row.has_lead]), key=lambda row: -row.lead)
    low = math.floor(math.log2(min(1, rows[-1].lead)))
    high = math.ceil(math.log2(max(2, rows[0].lead)))
    height = TOP + ROW_HEIGHT * len(rows) + 4

    def x(lead: float) -> float:
        return round(BARS_LEFT + (math.log2(lead) - low) / (high - low) * (BARS_RIGHT - BARS_LEFT), 1)

    def text(left: float, baseline: int, anchor: str, words: str, more: str = "") -> str:
        return f'<text x="{left}" y="{baseline}" text-anchor="{anchor}"{more}>{html.escape(words)}</text>'

    title = "How many times better Martlet is than the best peer"
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}"',
        f' font-family="Helvetica, Arial, sans-serif" font-size="13" fill="{TEXT}" role="img">',
        f"<title>{title}</title>",
        text(WIDTH / 2, 16, "middle", title, ' font-size="15" font-weight="bold"'),
    ]
    for lead in (2.0 ** power for power in range(low, high + 1)):
        parts.append(text(x(lead), TOP - 8, "middle", f"{lead:g}" if lead >= 1 else f"1/{1 / lead:g}"))
        parts.append(f'<path d="M{x(lead)} {TOP - 3}V{height}" stroke="{TEXT}" opacity="{1 if lead == 1 else 0.25}"/>')
    for index, row in enumerate(rows):
        top = TOP + index * ROW_HEIGHT
        colour = {"behind": BEHIND, "level": TEXT}.get(row.verdict, AHEAD)
        label = "level" if row.verdict == "level" else f"{row.lead:.{1 if row.lead >= 2 else 2}f}×"
        parts += [
            text(BARS_LEFT - 10, top + 13, "end", row.what),
            f'<path d="M{x(1)} {top + 9}H{x(row.lead)}" stroke="{colour}" stroke-width="12"/>',
            text(BARS_RIGHT + 46, top + 13, "end", label, f' fill="{colour}" font-weight="bold"'),
            text(BARS_RIGHT + 54, top + 13, "start", row.peer, ' font-size="12"'),
        ]
    return "\n".join([*parts, "</svg>"])


if __name__ == "__main__":
    formats = {"table": table, "chart": chart}
    if len(sys.argv) != 3 or sys.argv[1] not in formats:
        sys.exit(__doc__)
    print(formats[sys.argv[1]](read(sys.argv[2])))
