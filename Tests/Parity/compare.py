"""Compares two results of record.py: compare.py DOCKER MARTLET [--partial].

It fails for a difference that the manual does not list, and without --partial for a listed one that no longer exists.
"""
import fnmatch
import json
import pathlib
import re
import sys

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/manual/reference/docker.md"
ABSENT = "(absent)"
# Values that differ between two runs of the same engine. The steps choose addresses only in 10.20x and MAC addresses in 02:00.
VARYING_TEXT = [
    (r"(?!0001)\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"),
    (r"SWMTKN-\S+", "TOKEN"),
    (r"\b([0-9a-f]{64}|[0-9a-f]{12}|[0-9a-z]{25})\b", "ID"),
    (r"\b(?!02:00)[0-9a-f]{2}(:[0-9a-f]{2}){5}", "MAC"),
    (r"\b(10|172)\.(?!20\d\.)\d+\.\d+\.\d+", "ADDRESS"),
    (r"\b(Less than a|About a|\d+) (second|minute)s?", "DURATION"),
    (r"\bhost[1-4]\b", "HOST"),
]
# Of these members, only the type counts, and whether they are empty.
VARYING_MEMBERS = {
    "Created", "Pid", "PID", "Index", "time", "timeNano", "message", "Size", "VirtualSize", "SizeRw", "SizeRootFs", "SpaceReclaimed",
    "TrustRoot", "CertIssuerSubject", "CertIssuerPublicKey", "LogPath", "HostsPath", "HostnamePath", "ResolvConfPath", "SandboxKey",
    "Err", "Mountpoint", "LowerDir", "UpperDir", "MergedDir", "WorkDir",
}
# The client sends these lists in random order.
UNORDERED_MEMBERS = {"Binds", "Secrets", "Configs"}


def normalized(value, member=""):
    if member in VARYING_MEMBERS and value:
        return type(value).__name__
    if isinstance(value, dict):
        return {normalized(name): normalized(inner, name) for name, inner in value.items()}
    if isinstance(value, list):
        entries = [normalized(inner) for inner in value]
        return sorted(entries, key=lambda entry: json.dumps(entry, sort_keys=True)) if member in UNORDERED_MEMBERS else entries
    if isinstance(value, str):
        for pattern, name in VARYING_TEXT:
            value = re.sub(pattern, name, value)
    return value


def outcome(result):
    try:
        output = json.loads(result["output"])
    except ValueError:
        output = result["output"]
    return normalized(output)


def differences(docker, martlet, path=()):
    """Yields the path and both values. Later versions of the API add members, and Docker itself mixes null, [] and {}."""
    if isinstance(docker, dict) and isinstance(martlet, dict):
        for name, value in docker.items():
            yield from differences(value, martlet.get(name, ABSENT), (*path, name))
    elif isinstance(docker, list) and isinstance(martlet, list) and len(docker) == len(martlet):
        for pair in zip(docker, martlet):
            yield from differences(*pair, path)
    elif docker != martlet and not all(value in (None, [], {}) for value in (docker, martlet)):
        yield ".".join(path), docker, martlet


def listed_differences():
    """The manual's pairs of a part of a step and a member. A row without members covers the whole result."""
    section = MANUAL.read_text().split("\n## Differences from Docker\n")[1].split("\n## ")[0]
    for row in section.splitlines():
        if row.startswith("| `"):
            steps, members = (re.findall("`(.+?)`", cell) for cell in row.split("|")[1:3])
            yield from ((tuple(steps), member) for member in members or ["*"])


def covers(entry, step, path):
    return any(part in step for part in entry[0]) and fnmatch.fnmatchcase("." + path, "*." + entry[1])


def main():
    docker_results, martlet_results = (json.loads(pathlib.Path(name).read_text()) for name in sys.argv[1:3])
    listed, used, problems = set(listed_differences()), set(), []
    for docker, martlet in zip(docker_results, martlet_results, strict=True):
        step = docker["step"]
        # A step that is broken would fail with both.
        if step.startswith("! ") != (docker["status"] != 0):
            problems.append(f"{step}\n    ended with {docker['status']} in Docker: {docker['errors'][:300]}")
        found = list(differences(outcome(docker), outcome(martlet)))
        if docker["status"] != martlet["status"]:
            found = [("exit status", *((result["status"], result["errors"]) for result in (docker, martlet)))]
        lines = []
        for path, expected, actual in found:
            entries = {entry for entry in listed if covers(entry, step, path)}
            used |= entries
            if not entries:
                lines.append(f"    {path}: Docker {json.dumps(expected)[:400]}, Martlet {json.dumps(actual)[:400]}")
        if lines:
            problems.append("\n".join([step, *dict.fromkeys(lines)]))
    if "--partial" not in sys.argv:
        problems += [f"the manual lists a difference that does not exist: {entry}" for entry in sorted(listed - used)]
    print(*problems, f"{len(docker_results)} steps, {len(used)} listed differences, {len(problems)} problems", sep="\n")
    sys.exit(1 if problems else 0)


main()
