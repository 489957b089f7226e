"""Logins in a browser. Tests/Long/logins sets up the cluster, Gitea as the provider, and oauth2-proxy."""

import base64
import hmac
import json
import os
import re
import subprocess
import time

from playwright.sync_api import expect

import case
from dashboard import CLUSTERCTL, HOSTS, TEAM_HOST, ctl

SITE = f"https://{TEAM_HOST}/"
PASSWORD = "correct horse battery"
# Resolves once the socket is open, and notes its end in the title.
OPEN_SOCKET = """() => new Promise((resolve, reject) => {
  const socket = new WebSocket('wss://wiki.test/socket');
  Object.assign(socket, { onopen: resolve, onerror: reject, onclose: () => { document.title = 'closed'; } });
})"""


def one_time_code(key, steps_ahead=0):
    digest = hmac.digest(base64.b32decode(key), (int(time.time()) // 30 + steps_ahead).to_bytes(8, "big"), "sha1")
    offset = digest[-1] & 15
    return f"{(int.from_bytes(digest[offset:offset + 4], 'big') & 0x7FFFFFFF) % 10 ** 6:06}"


class LoginTest(case.PageTest):
    def setUp(self):
        self.open_browser()

    def accept(self, link):
        self.page.goto(link)
        self.page.get_by_label("Password, of").fill(PASSWORD)
        self.page.get_by_label("Password again").fill(PASSWORD)
        self.inspect("invitation")
        self.button("Set password").click()
        self.expect_title("Your account")

    def invite(self, name, *options):
        self.addCleanup(ctl, "user", "rm", name, check=False)
        self.accept(ctl("user", "add", name, *options))

    def enter_password(self, name):
        self.page.get_by_label("Name").fill(name)
        self.page.get_by_label("Password").fill(PASSWORD)
        self.page.keyboard.press("Enter")

    def log_in_at_gitea(self, name):
        self.page.locator("#user_name").fill(name)
        self.page.locator("#password").fill("not-a-secret")
        self.page.keyboard.press("Enter")
        self.page.get_by_role("button", name="Authorize Application").click()

    def request_at(self, host):
        """The headers with which the application of this host has got the present page's request."""
        expect(self.page).to_have_url(re.compile(f"^https://{host}/(?![.]martlet|oauth2)"))
        return json.loads(self.page.locator("pre").inner_text())

    def test_invited_user_adds_a_second_factor_and_needs_it_from_then_on(self):
        self.invite("jane", "--role", "viewer")
        self.button("Add a second factor").click()
        expect(self.dialog.get_by_role("img", name="QR code")).to_be_visible()
        key = self.dialog.locator("code").inner_text()
        self.dialog.get_by_label("Current password").fill(PASSWORD)
        self.dialog.get_by_label("Code from the app").fill(one_time_code(key))
        expect(self.dialog.get_by_role("button", name="Add", exact=True)).to_be_enabled()
        self.inspect("second-factor")
        self.dialog.get_by_role("button", name="Add", exact=True).click()
        expect(self.dialog.get_by_role("status")).to_contain_text("Done")
        self.dialog.get_by_role("button", name="Close").click()
        self.page.get_by_role("button", name="Log out").click()
        self.enter_password("jane")
        expect(self.page.get_by_role("alert").last).to_contain_text("authenticator app")
        self.inspect("login-code")
        self.page.get_by_label("Code").fill(one_time_code(key, steps_ahead=1))
        self.page.keyboard.press("Enter")
        expect(self.main).to_contain_text("password and code")

    def test_administrator_invites_and_removes_a_user_on_the_page(self):
        self.invite("root", "--role", "admin")
        self.choose("Administration", "Users")
        self.button("Invite").click()
        self.dialog.get_by_label("Name", exact=True).fill("rob")
        self.dialog.get_by_label("Role").select_option("deployer")
        self.dialog.get_by_label("Only these stacks").fill("shop")
        expect(self.dialog.locator("[aria-busy=false]")).to_contain_text("only to shop")
        self.dialog.get_by_role("button", name="Invite").click()
        link = self.dialog.get_by_text("#invitation=").inner_text()
        self.dialog.get_by_role("button", name="Close").click()
        expect(self.row("rob")).to_contain_text("deployer of shop")
        self.inspect("users")
        self.row("rob").click()
        self.button("Remove").click()
        self.confirm("Remove", "All sessions", "user rm rob")
        self.page.goto(link)
        expect(self.main).to_contain_text("used already or has expired")

    def test_one_login_opens_two_applications_and_a_logout_closes_their_websocket(self):
        self.invite("ann", "--role", "viewer", "--group", "staff")
        self.open_browser()
        self.page.goto("https://wiki.test/a/page?x=1%2B1")
        self.enter_password("ann")
        request = self.request_at("wiki.test")
        self.assertEqual((request["path"], request["remote-user"]), ("/a/page?x=1%2B1", "ann"))
        self.assertNotIn("cookie", request)
        self.page.evaluate(OPEN_SOCKET)
        wiki, self.page = self.page, self.page.context.new_page()
        self.page.goto("https://staff.test/")
        self.assertEqual(self.request_at("staff.test")["remote-groups"], "staff")
        self.assertNotEqual(wiki.title(), "closed")
        self.page.goto(SITE)
        self.page.get_by_role("button", name="Log out").click()
        expect(wiki).to_have_title("closed")
        wiki.reload()
        expect(wiki.get_by_role("heading", level=1)).to_have_text("Log in")

    def test_provider_admits_a_member_of_a_group_and_nobody_else(self):
        self.page.goto("https://wiki.test/")
        self.button("Log in with Gitea").click()
        self.log_in_at_gitea("member")
        request = self.request_at("wiki.test")
        self.assertEqual(request["remote-email"], "member@example.com")
        self.assertRegex(ctl("user", "ls"), "member@example.com +deployer +ops")
        self.open_browser()
        self.page.goto(SITE)
        self.button("Log in with Gitea").click()
        self.log_in_at_gitea("stranger")
        expect(self.main).to_contain_text("No rule admits stranger@example.com")
        self.inspect("provider-refusal")

    def test_clusterctl_gets_its_code_from_the_browser(self):
        self.invite("tom", "--role", "viewer")
        script = 'mount --bind "$0" /etc/hosts && exec "$@"'
        command = ["unshare", "--mount", "sh", "-c", script, f"{HOSTS}/names", CLUSTERCTL,
                   "user", "login", SITE, "--tls-ca", f"{HOSTS}/ca.pem", "--no-git"]
        environment = {**os.environ, "HOME": f"{HOSTS}/home", "BROWSER": "echo opened"}
        with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              text=True) as login:
            self.addCleanup(login.kill)
            self.page.goto(next(line.split()[1] for line in login.stdout if line.startswith("opened")))
            self.inspect("terminal")
            self.button("Continue").click()
            self.assertIn("Logged in as tom", login.stdout.read())

    def test_oauth2_proxy_guards_an_application_through_forward_auth(self):
        self.page.goto("https://notes.test/today?x=1")
        self.log_in_at_gitea("stranger")
        request = self.request_at("notes.test")
        self.assertEqual((request["path"], request["x-auth-request-email"]), ("/today?x=1", "stranger@example.com"))
