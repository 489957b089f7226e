"""Writes to WordPress or Gitea, and checks that acknowledged writes are kept.

client.py blog|forge FOLDER ADDRESS,... COMMAND

install         sets the application up
write           writes until FOLDER/../stop exists or the parent process ends
check           fails unless the application has each acknowledged write with its content, and none that was undone
check A B C D   the same after the data has returned to a moment between the times A and B (in ms), by an operation
                that ran from C to D. Later checks expect what this one has found.

In FOLDER, `acknowledged` has a line for each write with its name and the times of its request and its answer. `failed`
has the other writes, and `undone` those that were lost on purpose.
"""
import itertools
import os
import sys
import time
from pathlib import Path
from typing import Callable, NamedTuple, TypeVar

from sites import UNAVAILABLE, Gitea, Site, WordPress, content_of

PAUSE_SECONDS = 0.5
PATIENCE_SECONDS = 120
MAX_WRITES = 100_000
Result = TypeVar("Result")


class Write(NamedTuple):
    name: str
    begun: int
    acknowledged: int


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def append(path: Path, line: str) -> None:
    with path.open("a") as file:
        file.write(line + "\n")


def rows(path: Path) -> list[list[str]]:
    return [line.split() for line in path.read_text().splitlines()]


def patiently(action: Callable[[], Result]) -> Result:
    """Repeats the action while the application does not answer."""
    end = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            return action()
        except UNAVAILABLE as error:
            if time.monotonic() > end:
                sys.exit(f"the application does not answer: {error}")
            time.sleep(PAUSE_SECONDS)


def write(site: Site, addresses: list[str]) -> None:
    """Sends each kind of write to each host in turn. A write that fails is not repeated."""
    parent = os.getppid()
    targets = itertools.cycle(itertools.product(addresses, site.kinds))
    for number in range(MAX_WRITES):
        if (site.folder.parent / "stop").exists() or os.getppid() != parent:
            return
        site.address, kind = next(targets)
        name = f"{kind}-{number}"
        begun = now_ms()
        try:
            site.write(kind, name)
            append(site.folder / "acknowledged", f"{name} {begun} {now_ms()}")
        except UNAVAILABLE as error:
            append(site.folder / "failed", f"{name} {begun} {now_ms()} {site.address} {error!r}")
        time.sleep(PAUSE_SECONDS)


def undo(site: Site, writes: list[Write], intact: set[str], times: list[int]) -> dict[str, str]:
    """The writes that a return to earlier data must have removed (`gone`), or was allowed to (`cut`)."""
    save_begun, save_ended, return_begun, return_ended = times
    undone = {}
    for kind in site.kinds:
        between = [each for each in writes
                   if each.name.startswith(kind) and each.acknowledged >= save_begun and each.begun <= return_ended]
        gone = {each.name for each in between if each.begun > save_ended and each.acknowledged < return_begun}
        if not gone:
            sys.exit(f"no {kind} was written that should be undone")
        lost = [index for index, each in enumerate(between) if each.name not in intact or each.name in gone]
        # The data has returned to one moment, so no write survives between two that are lost.
        for each in between[lost[0]:lost[-1] + 1]:
            if each.name in intact and each.name not in gone:
                sys.exit(f"{each.name} is kept, but earlier and later writes are lost")
            # The database and the files are saved at different moments, so a half of such a write may remain.
            undone[each.name] = "gone" if each.name in gone else "cut"
    return undone


def check(site: Site, times: list[int]) -> None:
    undone = {name: fate for name, fate in rows(site.folder / "undone")}
    writes = [Write(name, int(begun), int(end)) for name, begun, end in rows(site.folder / "acknowledged")]
    found = patiently(site.read)
    intact = {name for name, content in found.items() if content == content_of(name)}
    if times:
        for name, fate in undo(site, [each for each in writes if each.name not in undone], intact, times).items():
            undone[name] = fate
            append(site.folder / "undone", f"{name} {fate}")
    lost = [each.name for each in writes if each.name not in undone and each.name not in intact]
    problems = {
        "are missing": [name for name in lost if name not in found],
        "have lost their file": [name for name in lost if name in found and found[name] is None],
        "have another content": [name for name in lost if found.get(name) is not None],
        "should have been undone": [name for name, fate in undone.items() if fate == "gone" and name in found],
    }
    report = [f"{len(names)} writes {what}: {' '.join(names[:20])}" for what, names in problems.items() if names]
    if report:
        sys.exit("\n".join(report))
    print(f"{len(writes) - len(undone)} writes kept, {len(undone)} undone, {len(rows(site.folder / 'failed'))} failed")


def main() -> None:
    application, folder, hosts, command, *times = sys.argv[1:]
    addresses = hosts.split(",")
    site = {"blog": WordPress, "forge": Gitea}[application](Path(folder), addresses[0])
    if command == "install":
        site.folder.mkdir()
        for name in ("acknowledged", "failed", "undone"):
            (site.folder / name).touch()
        patiently(lambda: site.download(site.first_page))
        site.install()
    elif command == "write":
        write(site, addresses)
    else:
        check(site, [int(each) for each in times])


if __name__ == "__main__":
    main()
