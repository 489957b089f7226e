"""The source of a stack, its editor, and the form of a service."""

import json
import pathlib
import re
import tempfile

from playwright.sync_api import expect

from case import PageTest
from dashboard import ctl

COMPOSE = """\
# The team's own comment.
services:
  web:
    build: .
    init: true
    env_file: web.env
    environment:
      DEBUG: "1"
      TEXT: "two\\nlines"
    secrets: [token]
    volumes: ["./conf:/conf:ro"]
    mem_limit: 64m
    labels:
      martlet.route: old.test:80
    deploy:
      replicas: 1
      update_config: {monitor: 1s}
secrets:
  token: {file: token.txt}
"""
FILES = {
    "compose.yaml": COMPOSE, "Dockerfile": "FROM web:1\nENV BUILT=yes\n", "web.env": "KEY=hunter2\n",
    "token.txt": "secret", "conf/a.txt": "mounted",
}
CHECK = "wget -q -O /dev/null http://127.0.0.1/"


def spec_of(service):
    return json.loads(ctl("service", "inspect", service, "--format", "{{json .Spec}}"))


class EditingTests(PageTest):
    def deploy_project(self, stack):
        """A project that needs more than its Compose file. Returns a function that deploys it again."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "conf").mkdir()
        for name, text in FILES.items():
            (folder / name).write_text(text)
        self.addCleanup(ctl, "stack", "rm", "--volumes", "--yes", stack)

        def deploy():
            ctl("stack", "deploy", stack, "-c", str(folder / "compose.yaml"), "--files", "send")
        deploy()
        return deploy

    def fill(self, **values):
        for label, value in values.items():
            self.dialog.get_by_label(label.replace("_", " ")).fill(value)

    def test_editor_has_the_source_and_keeps_the_build_and_the_files(self):
        self.deploy_project("site")
        self.open("stacks/site/source", "site")
        expect(self.main.locator("pre")).to_have_text(COMPOSE)
        self.main.get_by_role("link", name="Deploy").click()
        editor = self.main.get_by_label("Compose file")
        expect(editor).to_have_value(COMPOSE)
        expect(self.main.locator("[aria-busy=false]")).to_contain_text("No changes")
        editor.fill(COMPOSE.replace("replicas: 1", "replicas: many"))
        expect(self.main.locator(".gutter .bad")).to_have_text("16")
        editor.fill(COMPOSE.replace("build: .", "build: other"))
        expect(self.main.locator(".notice.bad")).to_contain_text("services.web.build needs the project's files")
        changed = COMPOSE.replace('DEBUG: "1"', 'DEBUG: "2"')
        editor.fill(changed)
        self.button("Deploy").click()
        self.confirm("Deploy", "environment.*DEBUG", "stack deploy site -c compose.yaml")
        script = "echo $DEBUG $BUILT $KEY $(cat /run/secrets/token) $(cat /conf/a.txt)"
        self.assertEqual(ctl("exec", "site_web", "sh", "-c", script), "2 yes hunter2 secret mounted")
        self.open("stacks/site/source")
        expect(self.main.locator("pre")).to_have_text(changed)

    def test_form_changes_a_service_in_one_release_and_deployments_keep_that(self):
        deploy = self.deploy_project("form")
        self.open("services/form_web/settings", "form_web")
        self.main.get_by_text("All settings").click()
        expect(self.main).to_contain_text("martlet.route")
        expect(self.main).not_to_contain_text(re.compile(r"com\.docker|martlet\.stack"))
        self.inspect("service-settings")
        self.open("stacks/form/settings", "form")
        self.row("64m").get_by_role("button", name="Edit").click()
        self.fill(Memory_limit="much")
        expect(self.dialog.get_by_role("alert")).to_have_text("Memory limit: enter a value such as 512m")
        variables = self.dialog.get_by_label("Environment variables").input_value()
        self.fill(Replicas="2", Memory_limit="", CPU_limit="0.5", Host_names="new.test:80", Health_check_command=CHECK,
                  Check_interval="1s", Environment_variables=variables.replace("DEBUG=1", "PRICE=$5 # each"))
        self.confirm("Apply", r"PRICE[\s\S]*memory: 64 MiB -> none[\s\S]*cpus: none -> 0\.5",
                     "stack edit form --service web --set deploy.replicas=2 .*")
        self.assertEqual(len(ctl("stack", "releases", "form", "--format", "{{.Number}}").split()), 2)
        deploy()
        spec = spec_of("form_web")
        container = spec["TaskTemplate"]["ContainerSpec"]
        self.assertEqual(sorted(container["Env"]), ["KEY=hunter2", "PRICE=$5 # each", "TEXT=two\nlines"])
        self.assertEqual(container["Healthcheck"], {"Test": ["CMD-SHELL", CHECK], "Interval": 10**9})
        self.assertEqual(spec["TaskTemplate"]["Resources"]["Limits"], {"NanoCPUs": 5 * 10**8})
        self.assertEqual(spec["Mode"], {"Replicated": {"Replicas": 2}})
        self.assertEqual(re.findall(r"(old|new)\.test", ctl("route", "ls")), ["new"])

        self.row(CHECK).get_by_role("button", name="Edit").click()
        self.fill(Host_names="")
        self.confirm("Apply", "martlet.route", "stack edit form --service web --reset deploy.labels.martlet.route .*")
        self.assertNotIn("form_web", ctl("route", "ls"))
        self.open("stacks/form/source")
        self.row("environment.DEBUG").get_by_role("button", name="Unset").click()
        self.confirm("Remove", "DEBUG", "stack edit form --service web --unset environment.DEBUG")
        self.assertIn("DEBUG=1", spec_of("form_web")["TaskTemplate"]["ContainerSpec"]["Env"])

    def test_form_updates_a_service_without_a_stack(self):
        self.deploy("single", "--env", "OLD=1")
        self.open("services/single/settings", "single")
        self.button("Edit").click()
        self.fill(Memory_limit="1.5g", Environment_variables="NEW=2")
        self.confirm("Apply", "NEW=2", "service update single --limit-memory 1.5g --env-rm OLD --env-add NEW=2")
        task = spec_of("single")["TaskTemplate"]
        self.assertEqual(task["ContainerSpec"]["Env"], ["NEW=2"])
        self.assertEqual(task["Resources"]["Limits"]["MemoryBytes"], 1536 << 20)
