"""Runs projects on both engines and prints the verdicts. Tests/Long/compose starts the hosts and calls this."""
import argparse
import hashlib
import json
import shutil
import sys
import textwrap
import threading
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from fnmatch import fnmatchcase
from pathlib import Path

import verdict
from engines import Docker, Martlet
from outside import Outside
from project import NotRun, Project, Rejected
from trial import Trial

HERE = Path(__file__).parent
PEERS = ["docker-compose", "dockerd", "runc"]
# The share of the outside projects that must be the same, among those that Compose runs.
GOAL = 0.95


def checksum(paths, start=""):
    result = hashlib.sha256(start.encode())
    for path in paths:
        if path.is_file() and not path.is_symlink():
            result.update(path.name.encode() + path.read_bytes())
    return result.hexdigest()[:16]


class Comparison:
    def __init__(self, options):
        self.options = options
        self.docker = Docker(*options.docker)
        self.martlet = Martlet(*options.martlet)
        self.outside = Outside(options.outside, (options.work / "probe").read_bytes())
        self.preparing = threading.Semaphore(2)
        recorders = [HERE / name for name in "outside.py probe.c process.py project.py trial.py".split()]
        self.version = checksum(recorders + [Path(shutil.which(name)).resolve() for name in PEERS])

    def record(self, source, engine, expected):
        """Runs a project. Returns its record as JSON, without the names that differ between hosts and runs."""
        root = self.options.work / "projects" / f"{engine.name}-{checksum([], source.name)}"
        try:
            with self.preparing:
                project = Project(source, root, self.outside)
                project.prepare(self.docker)
                project.check_confined(engine.config(project))
            with engine.reserve(project.claims(), len(project.services), self.options.jobs):
                record = {**Trial(project, engine, expected).record(), "refused": project.script.get("refused")}
        except Rejected as error:
            record = {"outcome": "failed", "output": str(error)}
        except NotRun as error:
            record = {"outcome": verdict.NOT_RUN, "output": str(error)}
        text = json.dumps(record, indent=1, sort_keys=True)
        # If /tmp is a file system of its own, the sources of mounts lack that part.
        text = text.replace(str(root), "ROOT").replace(str(root).removeprefix("/tmp"), "ROOT")
        return text.replace(f'{engine.address}"', 'HOST"').replace(f'"{engine.host}"', '"HOST"')

    def keep(self, source, engine, text):
        (self.options.results / f"{source.name}.{engine.name}.json").write_text(text)
        return json.loads(text)

    def compare(self, source):
        """Returns the result of `verdict.judge`, and the key for which the project must be refused."""
        cached = self.options.cache / f"{source.name}-{checksum([source, *sorted(source.rglob('*'))], self.version)}"
        text = cached.read_text() if cached.exists() else self.record(source, self.docker, {})
        docker = self.keep(source, self.docker, text)
        martlet = None
        if docker["outcome"] == "ran":
            cached.write_text(text)
            martlet = self.keep(source, self.martlet, self.record(source, self.martlet, docker["facts"]))
        files = [source] if source.is_file() else source.glob("*compose*.y*ml")
        content = "".join(path.read_text(errors="replace") for path in files)
        return *verdict.judge(docker, martlet, content), docker.get("refused")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("work", "cache", "results", "projects"):
        parser.add_argument(f"--{name}", type=Path, required=name != "projects")
    for name in ("docker", "martlet"):
        parser.add_argument(f"--{name}", nargs=5, metavar=("HOST", "ADDRESS", "NAMESPACE", "SOCKET", "CLIENT"))
    parser.add_argument("--outside", required=True)
    parser.add_argument("--jobs", type=int, required=True)
    parser.add_argument("patterns", nargs="*", default=["*"])
    return parser.parse_args()


def main():
    options = parse_options()
    options.results.mkdir(parents=True, exist_ok=True)
    sources = [path for path in sorted((options.projects or HERE / "projects").iterdir())
               if (path.is_dir() or path.suffix == ".yaml")
               and any(fnmatchcase(path.name.removesuffix(".yaml"), pattern) for pattern in options.patterns)]
    if not sources:
        return "no project matches"
    comparison = Comparison(options)
    counts, listed, failed = Counter(), Counter(), []
    # Most threads wait for room, or for a port that another project has.
    with ThreadPoolExecutor(options.jobs * 8) as pool:
        names = {pool.submit(comparison.compare, source): source.name for source in sources}
        for job in as_completed(names):
            if job.exception():
                traceback.print_exception(job.exception())
                failed.append(names[job])
                continue
            result, reason, patterns, refused = job.result()
            print(f"{names[job]}: {result}\n{textwrap.indent(reason, '    ')}".rstrip(), flush=True)
            counts[result] += 1
            listed.update(patterns)
            is_expected = result in (verdict.SAME, verdict.KNOWN)
            if refused:
                is_expected = result == verdict.REFUSED and refused in reason
            if result == verdict.DIFFERENT or not (is_expected or options.projects):
                failed.append(names[job])
    for pattern, count in listed.most_common():
        print("listed, in {} projects: {}: {} => {}".format(count, *pattern))
    print(f"{len(sources)} projects: " + ", ".join(f"{count} {result}" for result, count in counts.most_common()))
    if failed:
        return "failed: " + " ".join(sorted(failed))
    compared = len(sources) - counts[verdict.NOT_ACCEPTED]
    if options.projects and counts[verdict.SAME] < GOAL * max(1, compared):
        return f"fewer than {GOAL:.0%} are the same"


if __name__ == "__main__":
    sys.exit(main())
