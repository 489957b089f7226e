"""Sessions, rights, and what the page does when it loses the cluster."""

import json
import os
import signal

from playwright.sync_api import expect

from case import PageTest
from dashboard import HOSTS, TEAM_HOST, Dashboard, ctl


class AccessTests(PageTest):
    def log_in_with_token(self, name, rule):
        ctl("manager", "client-certificate", name, "--out", f"{HOSTS}/{name}")
        token = ctl("token", "create", name, "--policy", json.dumps({"rules": [rule]}), "--quiet")
        self.addCleanup(ctl, "token", "rm", name, check=False)
        address = f"tcp://{os.environ['DEMO_SUBNET']}.1:2376"
        self.log_in(Dashboard("--host", address, "--tls-ca", f"{HOSTS}/{name}/ca.pem", token=token))

    def test_link_works_once_and_logout_ends_the_session(self):
        link = self.dashboard.link()
        self.page.goto(link)
        expect(self.page).to_have_url(f"{self.dashboard.address}#/")
        self.page.get_by_role("button", name="Log out").click()
        self.expect_title("Log in")
        self.page.goto(link)
        expect(self.page.get_by_role("alert")).not_to_be_empty()
        self.inspect("login")

    def test_address_opens_in_a_new_tab(self):
        tab = self.page.context.new_page()
        tab.goto(f"{self.dashboard.address}#/services/shop_redis/logs?q=ready")
        expect(tab.locator("mark").first).to_have_text("Ready")

    def test_read_only_token_gets_no_buttons(self):
        self.log_in_with_token("viewer", {"kind": "*", "access": "read"})
        for address, text in {
            "stacks/shop": "shop_app", "services/shop_app": "shop_app.1", "services/shop_report": "Runs",
            "nodes/host1": "linux", "volumes/shop_db-data": "shop_db.1", "stacks/shop/timeline": "Release",
            "logs?service=shop_redis": "Ready to accept connections", "backups": "Next backup",
            "setup": "This needs an administrator",
        }.items():
            self.open(address)
            expect(self.main).to_contain_text(text)
            expect(self.main.locator("header .tools")).to_be_empty()

    def test_team_token_sees_and_changes_only_its_services_until_it_is_revoked(self):
        self.log_in_with_token("web", {"kind": "*", "access": "write", "labels": ["team=web"]})
        expect(self.main).to_contain_text("Nothing runs here yet")
        self.inspect("empty-overview")
        self.deploy("ours", "--label", "team=web")
        self.open("services", "Services")
        expect(self.main.locator("tbody tr")).to_contain_text(["ours"])
        expect(self.main).not_to_contain_text("shop")
        expect(self.page.get_by_role("link", name="Audit log", include_hidden=True)).to_have_count(0)
        self.open("services/shop_app", "Not found")
        self.open("services/ours")
        self.button("Scale").click()
        self.dialog.get_by_label("Replicas").fill("2")
        self.confirm("Scale", "ours.2 starts", "service scale ours=2")
        ctl("token", "rm", "web")
        self.expect_title("Log in")

    def test_team_token_finds_only_its_own_logs_and_timeline(self):
        self.log_in_with_token("blog", {"kind": "*", "access": "read", "labels": ["team=blog"]})
        self.deploy("blog", "--label", "team=blog", script="echo ready to blog; exit 4", wait=False)
        self.open("timeline", "Timeline")
        expect(self.main.get_by_role("link", name="See why").first).to_be_visible()
        expect(self.main).not_to_contain_text("shop")
        self.main.get_by_role("link", name="See why").first.click()
        expect(self.main.get_by_role("region", name="Last lines")).to_contain_text("ready to blog")
        self.open("logs?q=ready&ignore-case=1", "Logs")
        expect(self.main.get_by_role("status")).to_contain_text("hit")
        self.assertEqual(set(self.main.locator(".log-line a").all_inner_texts()), {"blog.1"})
        self.open("services/blog", "blog")
        expect(self.main.locator("section").filter(has_text="History").locator(".charts, .empty")).to_be_visible()

    def test_team_logs_in_under_the_host_name_and_opens_a_terminal(self):
        ctl("proxy", "update", "--dashboard-host", TEAM_HOST, "--dashboard-range", f"{os.environ['DEMO_SUBNET']}.0/24")
        self.addCleanup(ctl, "proxy", "update", "--dashboard-host", "")
        token = ctl("token", "create", "ops", "--policy", '{"rules": [{"kind": "*", "access": "write"}]}', "--quiet")
        self.addCleanup(ctl, "token", "rm", "ops")
        self.open("routes")
        expect(self.row(TEAM_HOST)).to_contain_text("expires")
        self.page.goto(f"https://{TEAM_HOST}/#/services/shop_redis")
        self.page.get_by_label("Access token").fill("mt-wrong-token")
        self.page.keyboard.press("Enter")
        expect(self.page.get_by_role("alert")).to_contain_text("unknown or expired")
        self.inspect("login-token")
        self.page.get_by_label("Access token").fill(token)
        self.page.keyboard.press("Enter")
        self.main.get_by_role("link", name="Terminal").click()
        expect(self.main.get_by_role("status")).to_have_text("Connected")
        self.page.keyboard.type("echo $((6 * 7))x\n")
        expect(self.main.locator(".xterm-rows")).to_contain_text("42x")
        self.choose("Cluster", "Key-value store")
        expect(self.main.locator(".table, .empty")).to_be_visible()
        self.page.route("**/session", lambda route: route.fulfill(status=503), times=1)
        self.page.get_by_role("button", name="Log out").click()
        expect(self.dialog).to_contain_text("You are still logged in")
        self.page.keyboard.press("Escape")
        self.page.get_by_role("button", name="Log out").click()
        self.expect_title("Log in")


class ConnectionTests(PageTest):
    def freeze(self, pid):
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)

    def test_page_follows_the_cluster_through_the_loss_of_its_leader(self):
        # The host of the database keeps running, so that the other tests find the shop as it was.
        database = ctl("service", "ps", "shop_db", "--format", "{{.Node}}")
        lost = "host3" if database == "host2" else "host2"
        ctl("manager", "transfer", lost, check=False)
        self.open("nodes")
        leader = self.main.locator(".node").filter(has_text="leader")
        expect(leader).to_contain_text(lost)
        with open(f"{HOSTS}/{lost}/clusterd.pid") as file:
            pid = int(file.read())
        self.freeze(pid)
        expect(self.main.locator(".node").filter(has_text=lost)).to_contain_text("Down")
        expect(leader).not_to_contain_text(lost)
        self.inspect("broken-map")
        self.open("")
        expect(self.main.locator(".concerns").first).to_contain_text("Quorum at risk")
        self.inspect("broken-node")
        self.open("logs?service=shop_db")
        expect(self.main.get_by_role("alert")).to_contain_text(lost)
        expect(self.main.get_by_role("region", name="Hits")).to_contain_text("shop_db.1")
        self.inspect("broken-search")
        self.open("")
        os.kill(pid, signal.SIGCONT)
        expect(self.main.locator(".verdict")).to_have_text("No problems")

    def test_lost_connection_is_shown_and_the_page_catches_up(self):
        self.open("services", "Services")
        self.freeze(self.dashboard.process.pid)
        self.deploy("meanwhile")
        expect(self.page.locator(".connection")).to_contain_text("Connection lost")
        expect(self.row("shop_app")).to_be_visible()
        self.inspect("broken-connection")
        self.dashboard.process.send_signal(signal.SIGCONT)
        expect(self.row("meanwhile")).to_contain_text("Running")
        expect(self.page.locator(".connection")).to_be_empty()
