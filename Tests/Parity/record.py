"""Runs each line of the file that its argument names against the engine at $SOCKET, and prints the results as JSON."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
STEP_SECONDS = 120

results = []
with tempfile.TemporaryDirectory() as folder:
    environment = os.environ | {
        "BASH_ENV": str(HERE / "functions"),
        "DOCKER_API_VERSION": "1.41",
        "DOCKER_BUILDKIT": "0",
        "DOCKER_CONFIG": folder,
        "DOCKER_HOST": "unix://" + os.environ["SOCKET"],
        "LC_ALL": "C",
    }
    for line in (HERE / sys.argv[1]).read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        done = subprocess.run(
            ["timeout", str(STEP_SECONDS), "bash", "-o", "pipefail", "-ec", line.removeprefix("! ")],
            cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
        )
        results.append({"step": line, "status": done.returncode, "output": done.stdout, "errors": done.stderr})
json.dump(results, sys.stdout, indent=1)
