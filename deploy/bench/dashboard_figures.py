"""dashboard_figures.py TASKS PAGES SECONDS: the measurements of `dashboard`, on the cluster that it has started."""

import os
import statistics
import subprocess
import sys
import time

from playwright.sync_api import BrowserContext, Page

from dashboard import HOSTS, Dashboard, chromium, ctl, socket_of

TASKS, PAGES, SECONDS = map(int, sys.argv[1:])
ROUNDS = 7
TASKS_OF_SERVICE = 100
FAST_LOG = "trap exit TERM; while :; do seq 550 | sed 's,.*,GET /products/& 200 took 3 ms,' & sleep 0.1; done"
FRAME_GAPS = """(ms) => new Promise((resolve) => {
  const times = [];
  const tick = (now) => (times.push(now) && now - times[0] < ms ? requestAnimationFrame(tick) : resolve(times));
  requestAnimationFrame(tick);
}).then((times) => times.slice(1).map((now, index) => now - times[index]))"""


def row(name: str, value: float, goal: str = "") -> None:
    print(f"{name:<64}{value:10.1f}  {goal}", flush=True)


def seen_at(page: Page, text: str) -> float:
    """Milliseconds since 1970 of the first frame that has the text."""
    shown = "(text) => document.querySelector('main')?.textContent.includes(text) && Date.now()"
    return float(page.wait_for_function(shown, arg=text, polling="raf").json_value())


def open_page(context: BrowserContext) -> Page:
    page = context.new_page()
    page.goto(dashboard.link(), wait_until="commit")
    return page


def first_picture() -> float:
    """Milliseconds from opening a link with an empty cache until the overview counts the tasks."""
    # The processes of the former round take a moment to end.
    time.sleep(1)
    with chromium().new_context(bypass_csp=True) as context:
        page = open_page(context)
        return seen_at(page, " running") - float(page.evaluate("performance.timeOrigin"))


def change_delay(page: Page, number: int) -> float:
    """Milliseconds from the start of a request that creates a service until the list has it."""
    spec = f'{{"Name": "changed{number}", "TaskTemplate": {{"ContainerSpec": {{"Image": "bench:1"}}}}, ' \
        '"Mode": {"Replicated": {"Replicas": 0}}}'
    time.sleep(0.5)
    start = time.time() * 1000
    with subprocess.Popen(["curl", "-sfo", os.devnull, "--unix-socket", socket_of("host1").removeprefix("unix://"),
                           "-d", spec, "http://localhost/services/create"]):
        delay = seen_at(page, f"changed{number}") - start
    ctl("service", "rm", f"changed{number}")
    return delay


def measure_speed(tasks: int) -> None:
    row(f"{tasks} tasks: first picture, ms", statistics.median(first_picture() for _ in range(ROUNDS)), "goal 500")
    with chromium().new_context(bypass_csp=True) as context:
        page = open_page(context)
        seen_at(page, " running")
        page.goto(f"{dashboard.address}#/services?q=changed")
        delays = [change_delay(page, number) for number in range(ROUNDS)]
        row(f"{tasks} tasks: from a change to the page, ms", statistics.median(delays), "goal 200")


def share_of_a_core() -> float:
    """Percent that the three daemons and clusterctl use together."""
    pids = [str(dashboard.process.pid)]
    for number in 1, 2, 3:
        with open(f"{HOSTS}/host{number}/clusterd.pid") as file:
            pids.append(file.read().strip())

    def seconds(pid: str) -> float:
        with open(f"/proc/{pid}/stat") as file:
            return sum(map(int, file.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    before = sum(map(seconds, pids))
    time.sleep(SECONDS)
    return (sum(map(seconds, pids)) - before) / SECONDS * 100


def measure_pages() -> None:
    without = share_of_a_core()
    with chromium().new_context(bypass_csp=True) as context:
        first = open_page(context)
        seen_at(first, " running")
        first.keyboard.press("2")
        first.get_by_role("heading", name="Stacks", level=1).wait_for()
        first.keyboard.press("1")
        sizes = first.evaluate("performance.getEntries().filter(({ name }) => !name.includes('/api/'))"
                               ".map((entry) => entry.encodedBodySize ?? 0)")
        row("files of the page, compressed, KB", sum(sizes) / 1000, "goal 100")
        for _ in range(PAGES - 1):
            seen_at(open_page(context), " running")
        row("idle cluster without pages, % of a core", without)
        row(f"added by {PAGES} open pages, % of a core", share_of_a_core() - without, "goal 1")


def measure_log() -> None:
    ctl("service", "deploy", "talker", "--image", "bench:1", "--", "sh", "-c", FAST_LOG)
    with chromium().new_context(bypass_csp=True) as context:
        page = open_page(context)
        seen_at(page, " running")
        page.goto(f"{dashboard.address}#/services/talker/logs")
        seen_at(page, "GET /products")
        gaps = sorted(page.evaluate(FRAME_GAPS, SECONDS * 500))
        page.keyboard.press("p")
        page.wait_for_timeout(2000)
        follow = page.get_by_role("button", name="Follow").inner_text()
        row("a followed log, lines a second", int(follow.strip("Follow (new)")) / 2, "goal 5000")
        row("frames a second meanwhile", 1000 / statistics.mean(gaps))
        row("longest frame, ms", gaps[-1])
    ctl("service", "rm", "talker")


dashboard = Dashboard()
try:
    ctl("service", "deploy", "small", "--image", "bench:1", "--replicas", "10")
    measure_speed(10)
    measure_pages()
    measure_log()
    # These tasks wait for a node. The page gets each of them, and an alert for each service.
    for index in range(TASKS // TASKS_OF_SERVICE):
        ctl("service", "deploy", f"large{index}", "--image", "bench:1", "--replicas", str(TASKS_OF_SERVICE),
            "--constraint", "node.hostname==none", "--detach")
    time.sleep(SECONDS)
    measure_speed(TASKS)
finally:
    dashboard.stop()
