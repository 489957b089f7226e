"""Each action shows its plan and its command, and then changes the cluster."""

from playwright.sync_api import expect

from case import PageTest
from dashboard import ctl

COMPOSE = """\
services:
  web:
    image: web:${TAG}
    deploy:
      replicas: 2
      update_config: {monitor: 1s}
"""


def field(service, template):
    return ctl("service", "inspect", service, "--format", "{{" + template + "}}")


def image_of(service):
    return field(service, ".Spec.TaskTemplate.ContainerSpec.Image").partition("@")[0]


class ActionTests(PageTest):
    def test_scale_by_keyboard(self):
        self.deploy("scaled")
        self.open("services/scaled", "scaled")
        self.page.keyboard.press("s")
        self.page.keyboard.type("3")
        expect(self.dialog.locator("[aria-busy=false]")).to_contain_text("scaled.3 starts on")
        expect(self.dialog).to_contain_text("clusterctl service scale scaled=3")
        self.assertEqual(field("scaled", ".Spec.Mode.Replicated.Replicas"), "1")
        self.page.keyboard.press("Enter")
        expect(self.dialog.get_by_role("status")).to_have_text("Done: 3 of 3 running")
        self.page.keyboard.press("Escape")
        expect(self.row("Running")).to_have_count(3)

    def test_restart(self):
        # This number has more digits than JavaScript's numbers keep.
        self.create("restarted", Ulimits=[{"Name": "core", "Soft": 0, "Hard": 9007199254740993}])
        before = ctl("service", "ps", "restarted", "--quiet")
        self.open("services/restarted")
        self.page.keyboard.press("/")
        self.page.keyboard.type("restart\n")
        self.confirm("Restart", "restarted.1 (is replaced|moves)", "service update restarted --force")
        self.assertNotEqual(ctl("service", "ps", "restarted", "--quiet"), before)
        self.assertIn("9007199254740993", ctl("service", "inspect", "restarted", "--format", "json"))

    def test_change_image_promote_and_rollback(self):
        self.deploy("front", "--replicas", "2", "--canary", "1")
        self.open("services/front")
        self.button("Change image").click()
        self.dialog.get_by_label("Image").fill("web:2")
        self.confirm("Update", "web:1.* → web:2", "service update front --image web:2", outcome="wait to be promoted")
        self.open("")
        self.button("Promote").click()
        self.confirm("Promote", r"front.\d (is replaced|moves)", "service promote front")
        self.assertEqual(image_of("front"), "web:2")
        self.open("services/front")
        self.button("Roll back").click()
        self.confirm("Roll back", "web:2.* → web:1", "service rollback front --to 1")
        self.assertEqual(image_of("front"), "web:1")

    def test_change_after_the_plan_is_not_overwritten(self):
        self.deploy("shared")
        self.open("services/shared")
        self.button("Scale").click()
        self.dialog.get_by_label("Replicas").fill("2")
        expect(self.dialog.locator("[aria-busy=false]")).to_contain_text("shared.2 starts")
        ctl("service", "update", "shared", "--label-add", "owner=jane")
        self.dialog.get_by_role("button", name="Scale").click()
        expect(self.dialog.get_by_role("alert")).not_to_be_empty()
        self.confirm("Scale", "shared.2 starts", "service scale shared=2")
        self.assertEqual(field("shared", ".Spec.Labels.owner"), "jane")

    def test_run_job(self):
        self.open("jobs")
        self.row("shop_report").get_by_role("button", name="Run").click()
        self.confirm("Run", "starts now", "job run shop_report")
        self.open("services/shop_report/logs")
        expect(self.main).to_contain_text("orders in the last 24 hours")

    def test_compose_file_is_corrected_deployed_edited_and_rolled_back(self):
        self.addCleanup(ctl, "stack", "rm", "blog")
        self.open("deploy")
        self.main.get_by_label("Stack").fill("blog")
        self.main.get_by_label("Variables").fill('TAG=1 NOTE="two words"')
        self.main.get_by_label("Compose file").fill(COMPOSE.replace("replicas: 2", "replicas: many"))
        self.button("Line 5").click()
        expect(self.main.locator(".gutter .bad")).to_have_text("5")
        self.inspect("broken-compose")
        self.page.keyboard.type("      replicas: 2")
        self.button("Deploy").click()
        expect(self.dialog).not_to_contain_text("neither on a node")
        self.confirm("Deploy", "service blog_web is created", "stack deploy blog -c compose.yaml",
                     variables="TAG=1 NOTE='two words' ")

        self.open("deploy/blog")
        expect(self.main.get_by_label("Compose file")).to_have_value(COMPOSE)
        expect(self.main.get_by_label("Variables")).to_have_value("TAG=1")
        self.main.get_by_label("Variables").fill("TAG=2")
        expect(self.main.locator("[aria-busy=false]")).to_contain_text("web:2")
        self.button("Deploy").click()
        self.confirm("Deploy", "web:1.* → web:2", "stack deploy blog -c compose.yaml", variables="TAG=2 ")
        self.assertEqual(image_of("blog_web"), "web:2")

        self.open("stacks/blog")
        self.button("Roll back").click()
        self.confirm("Roll back", "web:2.* → web:1", "stack rollback blog --to 1")
        self.assertEqual(image_of("blog_web"), "web:1")

    def test_move_and_restore_volume(self):
        self.deploy("notes", "--mount", "notes:/www", "--constraint", "node.hostname!=host1")
        ctl("exec", "notes", "--", "sh", "-c", "echo first >/www/note")
        self.open("volumes/notes")
        self.button("Move").click()
        self.confirm("Move", "notes moves from host. to host.", "volume move notes --node host.")
        expect(self.main.locator(".title")).to_contain_text("OK")
        self.wait_until_running("notes")
        ctl("backup", "run")
        ctl("exec", "notes", "--", "sh", "-c", "echo second >/www/note")
        self.open("volumes/notes")
        self.button("Restore").click()
        self.confirm("Restore", "notes is restored on host.", r"backup restore notes --backup \w+")
        self.wait_until_running("notes")
        self.assertEqual(ctl("exec", "notes", "--", "cat", "/www/note"), "first")

    def test_drain_and_activate(self):
        host = ctl("service", "ps", "shop_db", "--format", "{{.Node}}")
        self.deploy("everywhere", "--mode", "global")
        self.addCleanup(ctl, "node", "activate", host)
        self.open(f"nodes/{host}")
        self.button("Drain").click()
        self.confirm("Drain", "shop_db.1 keeps running with its volume", f"node drain {host}")
        expect(self.row("Running")).to_contain_text(["shop_db.1"])
        expect(self.row("everywhere")).to_have_count(0)
        self.button("Activate").click()
        self.confirm("Activate", "takes new tasks again", f"node activate {host}")
        expect(self.row("everywhere")).to_contain_text("Running")

    def test_silence_alert(self):
        self.deploy("noisy", "--restart-delay", "1s", script="exit 1", wait=False)
        concern = self.main.locator(".concerns li").filter(has_text="noisy")
        concern.get_by_role("button", name="Silence").click()
        self.confirm("Silence", "not sent", r"alert silence \w+ --for 2h")
        expect(concern).to_contain_text("silence ends in 2 h")
        concern.get_by_role("button", name="End silence").click()
        self.confirm("End silence", "are sent", r"alert unsilence \w+")
        self.assertEqual(ctl("alert", "silence", "--format", "{{.Match}}"), "")

    def wait_until_running(self, service):
        self.open(f"services/{service}", service)
        expect(self.main.locator(".title")).to_contain_text("Running")
