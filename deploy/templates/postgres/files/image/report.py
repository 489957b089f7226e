"""The member's report, in the format of the label martlet.report."""
import time
from typing import Any


class Report:
    def __init__(self) -> None:
        self.note = "starting"
        self.archive: dict[str, str] | None = None
        self.drill: dict[str, Any] | None = None
        # By ID: the text, and from when on it is reported.
        self.problems: dict[str, tuple[str, float]] = {}

    def set_problem(self, name: str, text: str | None, after: float = 0) -> None:
        """Reports a problem once it has lasted for `after` seconds. An empty text ends it."""
        if text:
            self.problems[name] = (text, self.problems.get(name, ("", time.monotonic() + after))[1])
        else:
            self.problems.pop(name, None)

    def content(self) -> dict[str, Any]:
        problems = [{"id": name, "text": text[:300], "critical": name == "start"}
                    for name, (text, start) in self.problems.copy().items() if start <= time.monotonic()]
        is_repeated = any(self.note[:80] in str(problem["text"]) for problem in problems)
        note = None if is_repeated else self.note[:80]
        fields = {"note": note, "problems": problems, "archive": self.archive, "drill": self.drill}
        return {name: value for name, value in fields.items() if value}
