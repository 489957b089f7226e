"""Logs and the terminal."""

import re

from playwright.sync_api import expect

from case import PageTest

COUNTER = r"trap exit TERM; i=0; while sleep 0.05; do i=$((i + 1)); printf 'line %d \033[31mred\033[0m\n' $i; done"


class LogTests(PageTest):
    def test_lines_are_followed_coloured_paused_and_searched(self):
        self.deploy("counter", "--replicas", "2", script=COUNTER)
        self.open("services/counter/logs")
        lines = self.main.locator(".log-line")
        expect(lines.last).to_contain_text(re.compile(r"line \d{3,} red$"))
        expect(lines.last).to_be_in_viewport()
        expect(lines.last.locator(".ansi-red")).to_have_text("red")

        self.main.get_by_role("region", name="Log").press("Home")
        expect(lines.first).to_contain_text("line 1 red")
        expect(self.main.get_by_role("button", name=re.compile(r"Follow \(\d\d+ new"))).to_be_visible()
        expect(lines.first).to_be_in_viewport()

        self.main.get_by_label("Search").fill("line 7 ")
        expect(lines).to_have_count(2)
        self.assertCountEqual(lines.locator("a").all_inner_texts(), ["counter.1", "counter.2"])
        expect(lines.locator("mark")).to_have_count(2)
        self.inspect("log-search")
        with self.page.expect_download() as download:
            self.button("Download").click()
        self.assertEqual(download.value.path().read_text().count("line 7 red\n"), 2)

    def test_time_range_leaves_out_other_lines(self):
        script = "echo early; sleep 1; echo middle; sleep 1; echo late; trap exit TERM; sleep 999 & wait"
        self.create("phases", TTY=True, Args=["sh", "-c", script])
        self.open("services/phases/logs")
        lines = self.main.locator(".log-line")
        expect(lines).to_contain_text(["early", "middle", "late"])
        middle, late = [lines.nth(index).locator("time").get_attribute("title") for index in (1, 2)]
        self.open(f"services/phases/logs?range=custom&from={middle[:22]}Z&to={late[:22]}Z")
        expect(lines).to_have_text([re.compile("middle$")])

    def test_long_lines_are_joined_and_wrap(self):
        # A euro sign has three bytes, so parts end within characters.
        script = "yes € | head -n 20000 | tr -d '\\n'; echo ' end'; seq 300; trap exit TERM; sleep 999 & wait"
        for name, has_terminal in ("framed", False), ("unframed", True):
            self.create(name, TTY=has_terminal, Args=["sh", "-c", script])
            self.open(f"services/{name}/logs")
            texts = self.main.locator(".log-text")
            expect(texts.last).to_have_text("300")
            expect(texts.last).to_be_in_viewport()
            expect(self.main).to_contain_text("301 lines")
            log = self.main.get_by_role("region", name="Log")
            height = log.evaluate("log => log.scrollHeight")
            log.press("Home")
            expect(texts.first).to_have_text("€" * 20000 + " end")
            self.assertEqual(log.evaluate("log => [log.scrollHeight, log.scrollWidth - log.clientWidth]"), [height, 0])
        self.inspect("log-wrapped")

    def test_terminal_runs_commands_at_the_size_of_the_window(self):
        self.open("services/shop_db")
        self.main.get_by_role("link", name="Terminal").click()
        expect(self.main.get_by_role("status")).to_have_text("Connected")
        self.page.keyboard.type("until [ $(stty size | cut -d' ' -f2) -gt 100 ]; do :; done; echo $POSTGRES_DB-$?\n")
        expect(self.main.locator(".xterm-rows")).to_contain_text("shop-0")
        self.inspect("terminal")
        self.page.keyboard.press("Control+d")
        expect(self.main.get_by_role("status")).to_have_text("The shell has exited")

    def test_keys_typed_into_a_disconnected_terminal_are_not_shortcuts(self):
        self.open("services/shop_redis")
        self.main.get_by_role("link", name="Terminal").click()
        expect(self.main.get_by_role("status")).to_have_text("Connected")
        self.dashboard.process.kill()
        expect(self.main.get_by_role("status")).to_have_text("The connection was lost")
        self.page.keyboard.type("echo 1\n")
        expect(self.page).to_have_url(re.compile("/terminal$"))
        field = self.main.locator("textarea")
        expect(field).to_be_focused()
        self.page.keyboard.press("Tab")
        expect(field).not_to_be_focused()
