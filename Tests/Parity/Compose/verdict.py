"""Compares the records of both engines. The tables in the manual list the differences that fail no test."""
import json
import re
from collections import namedtuple
from fnmatch import fnmatchcase
from pathlib import Path

import yaml

MANUAL = Path(__file__).parents[3] / "docs/manual/reference/compose-differences.md"
SAME = "same"
REFUSED = "refused by name"
DIFFERENT = "different"
KNOWN = "different in a known way"
NOT_ACCEPTED = "not accepted by Compose itself"
NOT_RUN = "not run"

Difference = namedtuple("Difference", "service fact docker martlet")


def listed_patterns(files):
    """The patterns of the manual that apply to a project with this text, each with the verdict of its table.

    A row ends with comments of the form <!-- FACT: DOCKER'S VALUE => MARTLET'S VALUE -->. The three parts are shell
    patterns. With ` if EXPRESSION` at its end, a comment applies only where the files match that regular expression.
    """
    return {tuple(pattern): result
            for result, table in zip([SAME, KNOWN], MANUAL.read_text().split("## Other differences"))
            for *pattern, condition in re.findall(r"<!-- (.+?): (.+?) => (.+?)(?: if (.+?))? -->", table)
            if re.search(condition, files)}


def is_respelled(docker, martlet):
    """Whether both texts are the same number or Boolean in YAML."""
    return re.fullmatch(r"[\w.]+ [\w.]+", f"{docker} {martlet}") and yaml.safe_load(docker) == yaml.safe_load(martlet)


def text(value):
    """A value without the IDs of containers and anonymous volumes."""
    plain = value if isinstance(value, str) else json.dumps(value, sort_keys=True)
    return re.sub(r"(?<=^volume )[0-9a-f]{64}|^[0-9a-f]{12}$", "ID", plain)


def differences(docker, martlet):
    for service in sorted(docker.keys() | martlet.keys()):
        sides = [docker.get(service, {}), martlet.get(service, {})]
        # If only one engine has restarted the service, that is the difference, and nothing later can be compared.
        both_run = all(value for side in sides for fact, value in side.items() if fact.startswith("restarts "))
        for fact in sorted(sides[0].keys() | sides[1].keys()):
            values = [text(side.get(fact, "(absent)")) for side in sides]
            if values[0] != values[1] and (both_run or not fact.startswith(("stop ", "restart-keeps "))):
                is_spelling = fact.startswith("variable ") and is_respelled(*values)
                yield Difference(service, f"spelling of {fact}" if is_spelling else fact, *values)


def last_lines(record):
    return " | ".join(record["output"].strip().splitlines()[-3:])[-600:]


def refusal(record):
    """The error of a deployment that has changed nothing and names a line of the project's files, or None."""
    if record["outcome"] != "failed" or record.get("has_started") or re.search(r" created$", record["output"], re.M):
        return None
    error = re.search(r"^clusterctl: .*", record["output"], re.M | re.S)
    return error[0].strip() if error and re.search(r"(?<!probe)\.ya?ml:\d+", error[0]) else None


def judge(docker, martlet, files):
    """Returns the verdict, its reason, and the patterns of the manual that were needed."""
    if docker["outcome"] != "ran":
        return NOT_RUN if docker["outcome"] == NOT_RUN else NOT_ACCEPTED, last_lines(docker), []
    if refusal(martlet):
        return REFUSED, refusal(martlet), []
    if martlet["outcome"] == "ran":
        found = differences(docker["facts"], martlet["facts"])
    else:
        found = [Difference("(project)", "deployment", "succeeded", "failed: " + last_lines(martlet))]
        found += [Difference(service, "started", "true", "false") for service, facts in docker["facts"].items()
                  if "command" in facts and "command" not in martlet.get("facts", {}).get(service, {})]
    patterns = listed_patterns(files)
    used, lines = set(), []
    for difference in found:
        matching = {pattern for pattern in patterns if all(map(fnmatchcase, difference[1:], pattern))}
        used |= matching
        if not matching:
            lines.append("{}: {}: Compose has {}, Martlet has {}".format(*difference))
    return DIFFERENT if lines else KNOWN if KNOWN in map(patterns.get, used) else SAME, "\n".join(lines), used
