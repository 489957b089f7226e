"""The member's report, in the format of the label martlet.report."""
import time
from typing import Any


class Report:
    def __init__(self) -> None:
        self.note = "starting"
        self.archive: dict[str, str] | None = None
        self.drill: dict[str, Any] | None = None
        # By ID: the text, from when on it is reported, and whether it is critical.
        self.problems: dict[str, tuple[str, float, bool]] = {}

    def set_problem(self, name: str, text: str | None, after: float = 0, critical: bool = False) -> None:
        """Reports a problem once it has lasted for `after` seconds. An empty text ends it."""
        if text:
            self.problems[name] = (text, self.problems.get(name, ("", time.monotonic() + after))[1], critical)
        else:
            self.problems.pop(name, None)

    def content(self) -> dict[str, Any]:
        problems = [{"id": name, "text": text[:300], "critical": critical}
                    for name, (text, start, critical) in self.problems.copy().items() if start <= time.monotonic()]
        is_repeated = any(self.note[:80] in str(problem["text"]) for problem in problems)
        note = None if is_repeated else self.note[:80]
        fields = {"note": note, "problems": problems, "archive": self.archive, "drill": self.drill}
        return {name: value for name, value in fields.items() if value}
