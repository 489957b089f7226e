#!/usr/bin/env python3
"""Prints the rows that `compare` in deploy/bench/lib has recorded.

ratios.py table FILE...    all rows
ratios.py chart FILE...    the README's SVG: availability and placement, compared with the best result of each peer
"""
import html
import sys
from dataclasses import dataclass

# These colours have enough contrast on white and on dark backgrounds.
TEXT, OURS = "#747d88", "#2f8fd8"
PANEL_WIDTH, PANEL_HEIGHT, ROW_HEIGHT = 420, 124, 22
BARS_LEFT, LONGEST_BAR = 130, 220
# The chart's panels: the beginning of a row's first column, the title, and the unit.
PANELS = [
    ("deploy", "Deploy a new version", "failed requests, including those between services"),
    ("drain-app", "Drain an application host", "failed requests, including those between services"),
    ("tasks of a lost host", "Lose a host", "seconds until its tasks run elsewhere"),
    ("placements", "Place tasks on 1,000 nodes", "tasks per second; more is better"),
]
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
    if not any(row.theirs > 0 for row in rows):
        sys.exit(f"{path} has no row with a result of a peer")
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


def bars(rows: list[Row], work: str) -> list[tuple[str, float]]:
    """The names and results of Martlet and of each peer, with the better of the peer's default and tuned settings."""
    rows = [row for row in rows if row.what.startswith(work)]
    if not rows:
        sys.exit(f"the chart needs a row that begins with '{work}'")
    best = max if rows[0].more_is_better else min
    found = [("Martlet", rows[0].ours)]
    for program, name in ("Docker", "Swarm"), ("Nomad", "Nomad"):
        if own := [row for row in rows if row.peer.startswith(program)]:
            row = best(own, key=lambda row: row.theirs)
            found.append((name + (", tuned" if row.peer.endswith("tuned") else ""), row.theirs))
    return found


def text(left: float, baseline: int, words: str, attributes: str = "") -> str:
    return f'<text x="{left}" y="{baseline}"{attributes}>{html.escape(words)}</text>'


def panel(title: str, unit: str, results: list[tuple[str, float]]) -> list[str]:
    parts = [text(10, 18, title, ' font-size="15" font-weight="bold"'), text(10, 36, unit)]
    largest = max(value for _, value in results) or 1
    for index, (name, value) in enumerate(results):
        baseline, length = 60 + index * ROW_HEIGHT, round(max(1, LONGEST_BAR * value / largest), 1)
        colour, style = (TEXT, "") if index else (OURS, f' fill="{OURS}" font-weight="bold"')
        parts += [
            text(BARS_LEFT - 10, baseline, name, ' text-anchor="end"' + style),
            f'<path d="M{BARS_LEFT} {baseline - 5}h{length}" stroke="{colour}" stroke-width="14"/>',
            text(round(BARS_LEFT + length + 6, 1), baseline, f"{round(value, 1):,g}", style),
        ]
    return parts


def chart(rows: list[Row]) -> str:
    width, height = 2 * PANEL_WIDTH, (len(PANELS) + 1) // 2 * PANEL_HEIGHT
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}"',
        f' font-family="Helvetica, Arial, sans-serif" font-size="13" fill="{TEXT}" role="img">',
        "<title>Availability and placement of Martlet, Docker Swarm and Nomad</title>",
    ]
    for index, (work, title, unit) in enumerate(PANELS):
        parts.append(f'<g transform="translate({index % 2 * PANEL_WIDTH} {index // 2 * PANEL_HEIGHT})">')
        parts += [*panel(title, unit, bars(rows, work)), "</g>"]
    return "\n".join([*parts, "</svg>"])


if __name__ == "__main__":
    formats = {"table": table, "chart": chart}
    if len(sys.argv) < 3 or sys.argv[1] not in formats:
        sys.exit(__doc__)
    print(formats[sys.argv[1]]([row for path in sys.argv[2:] for row in read(path)]))
