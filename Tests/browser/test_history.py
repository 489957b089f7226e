"""What has happened: the search of the kept logs, charts, the timeline and the view of a failure."""

import os
import re
import shlex
import subprocess
import time

from playwright.sync_api import expect

from case import PageTest
from dashboard import ctl

STAY = "trap exit TERM; sleep 999 & wait"
MARKUP = "<img src=x onerror=alert(1)>"


def request_shop(path):
    address = f"shop.test:443:{os.environ['DEMO_SUBNET']}.1"
    subprocess.run(["curl", "-sko", os.devnull, "--noproxy", "*", "--max-time", "60", "--resolve", address,
                    f"https://shop.test{path}"], check=True)


class SearchTests(PageTest):
    def setUp(self):
        super().setUp()
        self.texts = self.main.locator(".found .log-text")
        self.status = self.main.get_by_role("status")

    def search(self, **fields):
        for label, value in fields.items():
            self.main.get_by_label(label.replace("_", " "), exact=True).fill(value)
        self.button("Search").click()

    def run_command(self):
        """The output of the command that the page shows."""
        return ctl(*shlex.split(self.main.locator(".command code").inner_text())[1:])

    def test_hits_of_a_removed_service_come_newest_first_and_in_pages(self):
        self.deploy("orders", script=f"seq 450 | sed 's/.*/order & paid/'; echo closed; {STAY}", remove=False)
        self.open("services/orders/logs")
        expect(self.main).to_contain_text("451 lines")
        ctl("service", "rm", "orders")
        self.main.get_by_role("link", name="its logs").click()
        self.reload_until(self.texts.filter(has_text="closed"))
        self.search(Text="paid")
        expect(self.main.locator(".histogram .value")).to_have_text("450")
        expect(self.status).to_have_text("The newest 200 hits")
        expect(self.texts.locator("mark")).to_have_text(["paid"] * 200)
        self.inspect("search-hits")
        self.assertEqual(self.run_command().count(" paid"), 200)
        self.button("Load older hits").click()
        expect(self.status).to_have_text("The newest 400 hits")
        self.button("Load older hits").click()
        expect(self.status).to_have_text("450 hits")
        expect(self.texts).to_have_text([f"order {number} paid" for number in range(450, 0, -1)])
        expect(self.button("Load older hits")).to_have_count(0)

    def test_filters_are_in_the_address_and_the_command(self):
        lines = ['{"level":"info","msg":"started"}', '{"level":"error","msg":"card 4711 declined"}', f"-v {MARKUP}"]
        long_line = "yes x | head -n 30000 | tr -d '\\n'; echo ' needle'"
        self.deploy("payments", script=f"printf '%s\\n' {shlex.join(lines)}; {long_line}; {STAY}")
        self.open("services/payments/logs?q=NEEDLE")
        self.main.get_by_role("link", name="Search all stored logs").click()
        self.reload_until(self.texts.locator("mark").filter(has_text="needle"))
        self.button("Show all 30,007 characters").click()
        expect(self.texts).to_have_text(["x" * 30000 + " needle"])

        self.search(Text="", JSON_field="level=error")
        expect(self.texts).to_have_text([lines[1]])
        self.search(Text="CARD [0-9]+", Context_lines="1")
        self.main.get_by_label("Regular expression").check()
        expect(self.texts.locator("mark")).to_have_text(["card 4711"])
        self.page.reload()
        expect(self.texts).to_have_text(lines[::-1])
        expect(self.main.locator(".context")).to_have_count(2)
        expect(self.main.locator("img")).to_have_count(0)
        self.inspect("search-filters")
        self.assertIn("card 4711 declined", self.run_command())

        self.search(Text="(")
        expect(self.main.get_by_role("alert")).not_to_be_empty()
        self.page.go_back()
        expect(self.texts).to_have_count(3)
        self.open("logs?service=payments&q=-v")
        expect(self.texts).to_have_text([lines[2]])
        self.assertIn(MARKUP, self.run_command())

    def test_selecting_bars_of_the_histogram_narrows_the_search(self):
        self.deploy("phased", script=f"echo early; sleep 11; echo late; {STAY}")
        self.open("logs?service=phased&range=5")
        self.reload_until(self.texts.filter(has_text="late"))
        expect(self.main.locator(".histogram .value")).to_have_text("2")
        bars = self.main.locator(".bars").bounding_box()
        self.page.mouse.move(bars["x"] - 100, bars["y"] + 5)
        self.page.mouse.down()
        self.page.mouse.move(bars["x"] + 2, bars["y"] + 5)
        expect(self.main.locator(".histogram .value")).to_have_text("1")
        self.page.mouse.up()
        expect(self.texts).to_have_text(["early"])
        expect(self.main.locator(".command")).to_contain_text(re.compile(r"--since \S+Z --until \S+Z"))
        self.inspect("search-narrowed")
        self.assertNotIn("late", self.run_command())
        self.page.go_back()
        expect(self.texts).to_have_text(["late", "early"])

    def test_search_that_is_replaced_or_left_is_aborted(self):
        # Requests that are held back stand for a slow search.
        held = []
        self.page.route(re.compile(r"/api/cluster/logs\?"), lambda route: held.append(route))
        with self.page.expect_request(re.compile(r"logs\?.*text=first")):
            self.open("logs?q=first")
        with self.page.expect_request(re.compile(r"logs\?.*text=second")):
            with self.page.expect_event("requestfailed", lambda request: re.search(r"logs\?.*=first", request.url)):
                self.search(Text="second")
        expect(self.status).to_have_text("Searching…")
        with self.page.expect_event("requestfailed", lambda request: re.search(r"logs\?.*=second", request.url)):
            self.open("stacks")
        for route in held:
            route.abort()

    def test_requests_are_found_by_host_status_and_duration(self):
        request_shop("/health")
        request_shop("/no-such-page")
        self.open("routes")
        self.row("shop.test").get_by_role("link", name="shop.test").click()
        self.main.get_by_role("link", name="Search its requests").click()
        self.reload_until(self.texts.filter(has_text="404 GET shop.test/no-such-page"))
        expect(self.texts.filter(has_text="200 GET shop.test/health").first).to_be_visible()
        self.inspect("search-requests")
        self.search(Status="4xx")
        expect(self.texts.filter(has_not_text=re.compile("^4"))).to_have_count(0)
        expect(self.texts.filter(has_text="/no-such-page")).to_be_visible()
        self.assertIn("/no-such-page", self.run_command())
        self.search(**{"Slower than (ms)": "600000"})
        expect(self.main).to_contain_text("Nothing was found.")
        self.assertNotIn("/no-such-page", self.run_command())


class ChartTests(PageTest):
    has_touch = True

    def chart(self, title):
        return self.main.locator(".chart").filter(has=self.page.get_by_role("slider", name=title, exact=True))

    def test_mouse_keyboard_and_finger_read_values_and_open_the_logs(self):
        self.open("services/shop_db")
        self.reload_until(self.chart("Size of shop_db-data"))
        memory = self.chart("Memory")
        canvas = memory.get_by_role("slider")
        expect(memory.locator(".scale")).to_have_text(re.compile(r"^[\d.]+ MiB[\d.]+ MiB0$"))
        expect(memory.locator(".mark").first).to_be_attached()

        canvas.hover(position={"x": 1, "y": 50})
        expect(memory.locator(".value")).to_have_text("–")
        expect(self.chart("CPU").locator(".reading")).to_contain_text(re.compile(r"\d\d:\d\d – "))
        self.page.mouse.move(0, 0)
        canvas.press("End")
        expect(canvas).to_have_attribute("aria-valuetext", re.compile(r"\d\d:\d\d, Memory [\d.]+ MiB$"))
        self.inspect("charts-service")
        canvas.press("End")
        canvas.press("Shift+Home")
        canvas.press("Enter")
        expect(self.page).to_have_url(re.compile(r"#/logs\?service=shop_db&range=custom&from=.*&to="))
        expect(self.main.get_by_role("region", name="Hits")).to_contain_text("ready to accept connections")

        self.page.go_back()
        canvas.tap(position={"x": 1, "y": 50})
        expect(memory.locator(".value")).to_have_text("–")
        memory.get_by_role("button", name="Open the logs").tap()
        expect(self.main).to_contain_text("Nothing was found.")

        self.page.go_back()
        self.main.get_by_label("Time span").select_option("Last 30 days")
        expect(memory.locator(".axis span").first).to_have_text(re.compile(r"^[A-Z][a-z]{2} \d+$"))
        self.inspect("charts-month")

    def test_route_has_percentiles_that_open_its_requests(self):
        request_shop("/health")
        # A chart ends with the last whole minute. A node that measures late counts a request for the minute before.
        time.sleep(60 - time.time() % 60)
        self.open("routes/shop.test", "shop.test")
        duration = self.chart("Duration")
        self.reload_until(duration)
        expect(duration.locator(".value")).to_have_text([re.compile(rf"^p{rank}[\d.]+ m?s$") for rank in (50, 95, 99)])
        self.inspect("charts-route")
        canvas = duration.get_by_role("slider")
        canvas.press("End")
        canvas.press("Shift+Home")
        canvas.press("Enter")
        self.reload_until(self.main.get_by_role("region", name="Hits").filter(has_text="200 GET shop.test/"))


class TimelineTests(PageTest):
    def test_stack_shows_its_release_and_not_the_entries_of_others(self):
        self.deploy("bystander")
        entries = self.main.locator(".timeline li")
        self.open("events", "Timeline")
        expect(entries.filter(has_text="bystander").first).to_be_visible()
        self.inspect("timeline-cluster")
        self.open("stacks/shop", "shop")
        self.main.get_by_role("link", name="Timeline").click()
        expect(entries.last).to_be_visible()
        expect(self.main).not_to_contain_text("bystander")
        self.main.get_by_label("Kind").select_option("Release")
        expect(entries.locator(".status").filter(has_not_text="Release")).to_have_count(0)
        entries.last.get_by_role("link", name="Logs").click()
        expect(self.page).to_have_url(re.compile(r"#/logs\?stack=shop&range=custom"))

    def test_failure_shows_lines_memory_and_changes_also_after_the_task_is_gone(self):
        script = "echo loading the catalog; until [ -e /grow ]; do sleep 0.2; done; echo growing; exec tail /dev/zero"
        self.deploy("hungry", "--limit-memory", "32M", script=script, remove=False)
        self.addCleanup(ctl, "service", "rm", "hungry", check=False)
        self.open("services/hungry", "hungry")
        self.reload_until(self.main.get_by_role("slider", name="Memory"))
        ctl("exec", "hungry.1", "touch", "/grow")
        self.button("Show 1 stopped").click()
        self.row("Failed").get_by_role("link", name="hungry.1").click()
        expect(self.main.locator(".diagnosis")).to_contain_text("Exit code 137")
        self.reload_until(self.main.get_by_role("region", name="Last lines").filter(has_text="growing"))
        expect(self.main.locator(".limit")).to_have_text("limit 32 MiB")
        expect(self.main.locator(".timeline")).to_contain_text("hungry")
        self.inspect("failure")

        address = self.page.url
        ctl("service", "rm", "hungry")
        expect(self.main.locator(".title")).to_contain_text("Removed")
        self.open("timeline?kind=out-of-memory&q=hungry")
        expect(self.main.locator(".timeline .status")).to_have_text(["Out of memory"])
        self.main.get_by_role("link", name="See why").click()
        expect(self.page).to_have_url(address)
        self.page.reload()
        self.expect_title("hungry.1")
        expect(self.main.get_by_role("region", name="Last lines")).to_contain_text("loading the catalog")
        expect(self.main.locator(".limit")).to_be_visible()
        self.inspect("failure-removed")
        self.open("tasks/absent", "Not found")
