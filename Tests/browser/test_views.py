"""What the views show, and how a user gets around."""

import pathlib
import re
import tempfile

from playwright.sync_api import expect

from case import PageTest
from dashboard import ctl

MARKUP = "<img src=x onerror=alert(1)>"
MIGRATIONS = """
services:
  plain: {image: "web:1", command: "true"}
  never: {image: "web:1", command: "true", restart: "no"}
  web:
    image: web:1
    depends_on:
      plain: {condition: service_completed_successfully}
      never: {condition: service_completed_successfully}
"""


class ViewTests(PageTest):
    def test_denied_connections_appear_on_the_page_of_the_service(self):
        gateway = "$(ip route | awk '/^default/ { print $3 }')"
        self.deploy("closed", "--label", "martlet.allow.to=none",
                    script=f"trap exit TERM; while sleep 1; do nc {gateway} 5432; done")
        self.open("services/closed", "closed")
        expect(self.main.get_by_role("row").filter(has_text="5432")).to_contain_text("Denied")
        self.inspect("denied-connections")

    def test_each_view_shows_the_shop(self):
        ctl("kv", "put", "shop/colour", "blue")
        ctl("config", "create", "greeting", "-", stdin="hello, config")
        self.addCleanup(ctl, "config", "rm", "greeting")
        for address, text in {
            "": "No problems", "stacks": "shop.test", "stacks/shop": "shop_redis", "stacks/shop/logs": "shop_db.1",
            "stacks/shop/releases": "#1", "stacks/shop/source": "x-app: &app", "stacks/shop/settings": "pg_isready",
            "stacks/shop/data": "shop_db-data", "deploy/shop": "No changes", "users": "Invite",
            "services": "2 / 2", "services/shop_app": "shop_app.2",
            "services/shop_app/versions": "current", "services/shop_app/settings": "DATABASE_URL",
            "jobs": "30 2 * * *", "services/shop_report": "Runs", "nodes": "shop_db.1", "nodes/host2": "linux",
            "routes": "2 tasks", "volumes": "shop_db-data", "volumes/shop_db-data": "shop_db.1",
            "backups": "Next backup", "images": "Build cache", "secrets": "shop_migrate", "configs": "greeting",
            "configs/greeting": "hello, config", "keys": "shop/", "keys/shop%2Fcolour": "blue", "catalog": "shop_app",
            "catalog/shop_app": "Passing", "timeline": "shop", "logs?stack=shop&q=ready": "shop_db.1",
            "routes/shop.test": "shop_app.1", "audit": "POST /configs/create greeting",
            "deploy": "paste its Compose file", "setup": "Alert receivers",
            "services/absent": "There is no service", "absent": "no page at this address",
        }.items():
            with self.subTest(address):
                self.open(address)
                expect(self.main).to_contain_text(text)
                self.inspect(f"view-{address}")

    def test_capacity_shows_that_the_database_goes_down_with_its_node(self):
        self.open("capacity", "Capacity")
        expect(self.main.locator(".capacity-bar")).to_have_count(3)
        self.main.get_by_label("Filter").fill("shop_db.1")
        node = self.main.locator(".capacity > li").filter(has=self.page.locator(".capacity-bar"))
        expect(node).to_have_count(1)
        expect(node.locator(".amounts")).to_contain_text(re.compile(r"of [\d.,]+ [MGT]iB needed"))
        node.get_by_role("button", expanded=False).first.press("Enter")
        expect(node.locator(".facts").get_by_role("link", name="shop_db", exact=True)).to_be_visible()
        expect(self.row("On this node").filter(has_text="shop_db.1")).to_be_visible()
        self.main.get_by_label("Filter").fill("")
        self.inspect("view-capacity")
        self.main.get_by_label("Resource").select_option(label="CPU")
        expect(node.first.locator(".amounts")).to_contain_text(re.compile(r"of [\d.]+ CPUs? needed"))

    def test_capacity_of_an_older_manager_asks_for_an_upgrade(self):
        self.page.route("**/api/cluster/capacity", lambda route: route.fulfill(status=404, body="page not found"))
        self.open("capacity", "Capacity")
        expect(self.main).to_contain_text("Upgrade the managers")

    def test_named_images_come_first(self):
        images = [{"Id": f"sha256:{index}", "RepoTags": tags, "Size": 1, "Nodes": []}
                  for index, tags in enumerate([[], ["web:1"], ["db:1"]])]
        self.page.route("**/api/cluster/images", lambda route: route.fulfill(json=images))
        self.open("images", "Images")
        expect(self.main.locator("td:first-child")).to_have_text(["db:1", "web:1", "untagged"])

    def test_image_that_has_lost_its_tag_is_named_after_the_service_that_runs_it(self):
        with tempfile.TemporaryDirectory() as folder:
            for build in "first", "second":
                pathlib.Path(folder, "Dockerfile").write_text(f"FROM web:1\nENV BUILD={build}\n")
                ctl("build", "-t", "moved:1", folder)
                if build == "first":
                    self.deploy("pinned", image="moved:1")
        self.open("images?q=moved", "Images")
        expect(self.main.locator("td:first-child")).to_have_text(["moved:1"] * 2)
        expect(self.row("pinned")).to_have_count(1)

    def test_menu_begins_with_the_applications_and_unfolds_the_group_of_the_view(self):
        links = self.page.get_by_role("navigation", name="Sections").get_by_role("link")
        expect(links).to_contain_text(["Overview", "Stacks", "Services", "Jobs", "Routes", "Logs", "Timeline"])
        expect(links).to_have_count(7)
        self.page.keyboard.press("5")
        self.expect_title("Nodes")
        expect(links.filter(has_text="Capacity")).to_be_visible()

    def test_starting_task_shows_the_reason_of_the_command_line(self):
        self.deploy("slow", "--health-cmd", "echo still loading; exit 1", "--health-interval", "1s",
                    "--health-start-period", "1h", "--health-start-interval", "1s", wait=False)
        reason = "health check: still loading"
        expect(self.main.locator(".concerns li").filter(has_text="slow")).to_contain_text(reason)
        self.open("services/slow", "slow")
        expect(self.row("Starting")).to_contain_text(reason)
        self.assertIn(reason, ctl("service", "ps", "slow"))
        self.inspect("starting")

    def test_finished_migration_is_no_restart(self):
        self.addCleanup(ctl, "stack", "rm", "migrated")
        ctl("stack", "deploy", "migrated", "-c", "-", stdin=MIGRATIONS)
        ctl("service", "deploy", "migrated_exits", "--image", "web:1", "--detach", "--label",
            "com.docker.stack.namespace=migrated", "--restart-condition", "any", "--", "true")
        self.open("stacks/migrated/timeline", "migrated")
        self.reload_until(self.main.get_by_text("migrated_exits.1 exited").first)
        expect(self.main.locator(".timeline")).not_to_contain_text(re.compile(r"migrated_(plain|never)\.1"))

    def test_failing_task_shows_its_exit_code_and_last_lines(self):
        self.deploy("crashes", script="echo 'cannot open /etc/app.conf'; exit 3", wait=False)
        concern = self.main.locator(".concerns li").filter(has_text="crashes")
        expect(concern.get_by_role("link", name="See why")).to_be_visible()
        self.inspect("broken-overview")
        concern.get_by_role("link", name="See why").click()
        diagnosis = self.main.locator(".diagnosis")
        expect(diagnosis).to_contain_text("Exit code 3")
        expect(diagnosis).to_contain_text("cannot open /etc/app.conf")
        self.inspect("broken-exit")

    def test_unhealthy_task_shows_the_output_of_its_check(self):
        self.deploy("sick", "--health-cmd", "echo no answer from the database; exit 1", "--health-interval", "1s",
                    "--health-retries", "1", wait=False)
        self.open("services/sick")
        expect(self.main.locator(".diagnosis")).to_contain_text("no answer from the database")

    def test_unplaced_task_shows_what_each_node_lacks(self):
        self.deploy("picky", "--constraint", "node.labels.gpu==yes", wait=False)
        self.open("services/picky")
        expect(self.main.locator(".diagnosis li")).to_contain_text(["gpu"] * 3)
        self.inspect("broken-placement")
        self.open("nodes")
        expect(self.main.locator(".unplaced")).to_contain_text("picky.1")

    def test_markup_in_labels_keys_and_logs_stays_text(self):
        self.deploy("markup", "--label", f"note={MARKUP}", script=f"echo '{MARKUP}'; trap exit TERM; sleep 999 & wait")
        ctl("kv", "put", MARKUP, MARKUP)
        self.addCleanup(ctl, "kv", "rm", MARKUP)
        for address in "services/markup", "services/markup/logs", "keys", f"keys/{MARKUP}", f"services/{MARKUP}":
            self.open(address)
            expect(self.main).to_contain_text(MARKUP)
            expect(self.main.locator("img")).to_have_count(0)

    def test_search_and_keys_reach_the_logs_without_a_mouse(self):
        self.page.keyboard.press("/")
        self.page.keyboard.type("redis")
        expect(self.dialog.get_by_role("option").first).to_contain_text("shop_redis")
        self.inspect("search")
        self.page.keyboard.press("Enter")
        self.expect_title("shop_redis")
        self.page.keyboard.press("j")
        self.page.keyboard.press("Enter")
        self.expect_title("shop_redis.1")
        self.inspect("view-task")
        self.page.keyboard.press("l")
        expect(self.main).to_contain_text("Ready to accept connections")
        self.page.keyboard.press("?")
        expect(self.dialog).to_contain_text("Pause")
        self.inspect("keys")

    def test_live_update_keeps_the_focus_and_the_filter(self):
        self.open("services", "Services")
        self.page.keyboard.press("f")
        self.page.keyboard.type("latec")
        self.deploy("latecomer")
        expect(self.row("latecomer")).to_contain_text("1 / 1")
        expect(self.main.get_by_label("Filter")).to_be_focused()
        expect(self.page).to_have_url(re.compile(r"#/services\?q=latec$"))
        expect(self.row("shop_app")).to_have_count(0)

    def test_long_table_has_elements_only_for_visible_rows(self):
        self.deploy("many", "--replicas", "500", "--constraint", "node.labels.absent==yes", wait=False)
        self.open("services/many")
        expect(self.main.get_by_role("table", name="Tasks")).to_have_attribute("aria-rowcount", "501")
        self.assertLess(self.main.get_by_role("row").count(), 60)
        self.main.locator(".table.long").press("End")
        expect(self.row("many.500")).to_be_visible()
