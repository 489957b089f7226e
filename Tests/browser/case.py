"""The base of the browser tests. Each test has a page that is logged in, and fails on any script error in it."""

import json
import os
import re
import subprocess
import time
import unittest

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import expect

from dashboard import Dashboard, chromium, ctl, socket_of

# Waits end as soon as their condition holds. The limit is for a busy machine.
TIMEOUT_MS = 90_000
WIDE = {"width": 1360, "height": 850}
PHONE = {"width": 390, "height": 800}

expect.set_options(timeout=TIMEOUT_MS)


class PageTest(unittest.TestCase):
    has_touch = False

    def setUp(self):
        self.log_in(Dashboard())

    def log_in(self, dashboard):
        self.dashboard = dashboard
        self.addCleanup(dashboard.stop)
        self.open_browser()
        self.page.goto(dashboard.link())
        self.expect_title("Overview")

    def open_browser(self):
        """Goes on in a browser without cookies or storage."""
        context = chromium().new_context(
            viewport=WIDE, reduced_motion="reduce", ignore_https_errors=True, has_touch=self.has_touch)
        self.addCleanup(context.close)
        context.set_default_timeout(TIMEOUT_MS)
        self.page = context.new_page()
        self.main = self.page.locator("main")
        self.dialog = self.page.get_by_role("dialog")
        errors = []
        self.page.on("pageerror", lambda error: errors.append(error.stack))
        self.page.on("console", lambda line: "Content Security Policy" in line.text and errors.append(line.text))
        self.addCleanup(lambda: self.assertEqual(errors, []))

    def open(self, address, title=None):
        self.page.goto(f"{self.dashboard.address}#/{address}")
        if title:
            self.expect_title(title)

    def choose(self, group, section):
        """Opens a section through a group of the menu that is folded."""
        menu = self.page.get_by_role("navigation", name="Sections")
        menu.get_by_text(group, exact=True).click()
        menu.get_by_role("link", name=section).click()

    def expect_title(self, title):
        expect(self.page.get_by_role("heading", level=1)).to_have_text(title)

    def button(self, name):
        return self.main.get_by_role("button", name=name, exact=True)

    def row(self, text):
        return self.main.get_by_role("row").filter(has_text=text)

    def deploy(self, name, *options, image="web:1", script=None, wait=True, remove=True):
        """Creates a service, by default with a web server. With `remove` it is removed after the test."""
        if remove:
            self.addCleanup(ctl, "service", "rm", name)
        ctl("service", "deploy", name, "--image", image, "--update-monitor", "1s", *options,
            *([] if wait else ["--detach"]), *(["--", "sh", "-c", script] if script else []))

    def create(self, name, **container):
        """Like `deploy`, through the API, for settings that clusterctl has no option for."""
        spec = {"Name": name, "TaskTemplate": {"ContainerSpec": {"Image": "web:1", **container}}}
        subprocess.run(["curl", "-sfo", os.devnull, "--unix-socket", socket_of("host1").removeprefix("unix://"),
                        "-d", json.dumps(spec), "http://localhost/services/create"], check=True)
        self.addCleanup(ctl, "service", "rm", name)
        self.open(f"services/{name}", name)
        expect(self.main.locator(".title")).to_contain_text("Running")

    def reload_until(self, locator):
        """Waits for something that the page does not ask for again by itself, or only once a minute."""
        deadline = time.monotonic() + 2 * TIMEOUT_MS / 1000
        while True:
            try:
                return expect(locator).to_be_visible(timeout=5000)
            except AssertionError:
                if time.monotonic() > deadline:
                    raise
                self.page.reload()

    def confirm(self, verb, plan, command, outcome="Done", variables=""):
        """Checks the plan and the command in the dialog, starts the action, and follows it to its end."""
        # The dialog shows only with its next frame that typing has outdated the plan.
        self.page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
        expect(self.dialog.locator("[aria-busy=false]")).to_contain_text(re.compile(plan))
        expect(self.dialog.locator(".command code")).to_have_text(re.compile(f"^{variables}clusterctl {command}$"))
        name = self._testMethodName.removeprefix("test_")
        self.inspect(f"plan-{name}-{verb}")
        self.dialog.get_by_role("button", name=verb, exact=True).click()
        expect(self.dialog.get_by_role("status")).to_contain_text(outcome)
        self.inspect(f"outcome-{name}-{verb}")
        self.dialog.get_by_role("button", name="Close").click()
        expect(self.dialog).to_be_hidden()

    def inspect(self, name):
        """Checks what is shown with axe-core and for sideways scrolling: wide and light, then narrow and dark."""
        expect(self.page.locator(".loading:not(.empty)")).to_have_count(0)
        for size, scheme in (PHONE, "dark"), (WIDE, "light"):
            self.page.set_viewport_size(size)
            self.page.emulate_media(color_scheme=scheme)
            if folder := os.environ.get("SCREENSHOTS"):
                self.page.screenshot(path=f"{folder}/{re.sub('[^a-z]+', '-', name.lower())}-{scheme}.png")
            findings = [
                f"{finding['id']}: {finding['nodes'][0]['html']}"
                for finding in Axe().run(self.page).response["violations"]
                if finding["impact"] in ("serious", "critical")]
            self.assertEqual(findings, [], f"{name}, {scheme}")
            self.assertLessEqual(self.page.evaluate("document.documentElement.scrollWidth"), size["width"], name)
