"""The names of the WAL files that lead to a timeline."""
import re

from common import DATA, MB
from data_directory import parse_lsn

DIRECTORY = DATA / "pg_wal"
SEGMENT = 16 * MB
# A WAL position at the start of a page may or may not include the page's header.
PAGE_HEADER = 40


def oldest_position() -> int:
    """Where the oldest segment of this member begins."""
    names = [path.name for path in DIRECTORY.glob("?" * 24)]
    return min(((int(name[8:16], 16) << 32) + int(name[16:], 16) * SEGMENT for name in names), default=0)


class History:
    def __init__(self, timeline: int) -> None:
        self.timeline = timeline
        text = (DIRECTORY / f"{timeline:08X}.history").read_text() if timeline > 1 else ""
        # The earlier timelines, each with the position at which it ends.
        self.ends = [(int(number), parse_lsn(lsn)) for number, lsn in re.findall(r"(?m)^(\d+)\t(\S+)", text)]

    def timeline_before(self, lsn: int) -> int:
        return next((timeline for timeline, end in self.ends if lsn <= end), self.timeline)

    def segment_name(self, number: int) -> str:
        """A segment in which a timeline begins is complete only under the name of that timeline."""
        return f"{self.timeline_before((number + 1) * SEGMENT):08X}{number >> 8:08X}{number & 255:08X}"

    def files_after(self, timeline: int) -> list[str]:
        later = [number for number, _ in self.ends] + [self.timeline]
        return [f"{number:08X}.history" for number in later if number > timeline]
