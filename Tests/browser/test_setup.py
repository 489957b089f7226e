"""An administrator prepares a cluster for production. lib-setup starts the servers that this needs."""

import os
import pathlib
import tempfile
from unittest import mock

from playwright.sync_api import expect

from case import PageTest
from dashboard import HOSTS, ctl

OUTSIDE = os.environ["OUTSIDE"]
FOLDER = pathlib.Path(os.environ["OUTSIDE_FOLDER"])
PRIVATE = f"{OUTSIDE}:5001"
PASSPHRASE = "correct horse battery"


class SetupTests(PageTest):
    def setUp(self):
        super().setUp()
        self.open("setup", "Setup")

    def fill(self, **values):
        for name, value in values.items():
            self.dialog.locator(f"[name={name}]").fill(value)

    def expect_refusal(self, verb, reason):
        expect(self.dialog.locator("[aria-busy=false]")).to_be_visible()
        self.dialog.get_by_role("button", name=verb, exact=True).click()
        expect(self.dialog.get_by_role("alert")).to_contain_text(reason)
        expect(self.dialog.get_by_role("alert")).to_be_in_viewport()
        self.inspect(f"refusal-{reason}")

    def expect_audit(self, request, secret):
        self.open("audit", "Audit log")
        expect(self.main).to_contain_text(request)
        self.assertNotIn(secret, self.page.content())
        self.assertNotIn(secret, self.page.evaluate("JSON.stringify([localStorage, sessionStorage])"))

    def add_login(self, stack, password):
        self.addCleanup(ctl, "stack", "rm", "--volumes", "--yes", stack, check=False)
        self.button("Add a login").click()
        self.fill(registry=f"http://{PRIVATE}/", username="ann", password=password, stack=stack)

    def test_backups_are_set_up_and_made(self):
        self.main.get_by_role("button", name="backups").click()
        self.fill(target=f"s3:https://{OUTSIDE}/bucket", key="without its ID", passphrase=PASSPHRASE)
        expect(self.dialog).to_contain_text("Enter the same passphrase twice")
        self.fill(repeated=PASSPHRASE)
        self.expect_refusal("Test and save", "An S3 target needs")
        self.fill(target=f"{HOSTS}/backups", schedule="0 4 1 1 *")
        self.confirm("Test and save", "opens the target",
                     r"backup configure --target \S+ --passphrase-file - --schedule '0 4 1 1 \*' --timezone UTC")
        self.assertIn("0 4 1 1 *", ctl("backup", "configure"))
        self.button("Back up now").click()
        self.confirm("Back up", "are saved", "backup run")
        self.expect_audit("POST /cluster/backups/update", PASSPHRASE)

    def test_receiver_is_tested_replaced_and_removed(self):
        self.addCleanup(ctl, "alert", "receiver", "rm", "ops", check=False)
        self.button("Add a receiver").click()
        self.fill(name="ops", url=f"http://{OUTSIDE}:8080/broken", password="hook-token")
        self.confirm("Add and test", "sends a test",
                     "alert receiver add ops --type webhook --url-file - --password-file password", "test has failed")
        self.assertIn("/broken Bearer hook-token", (FOLDER / "received").read_text())
        expect(self.row("ops")).to_contain_text("500")
        self.button("Add a receiver").click()
        self.dialog.get_by_label("Type").select_option("mail")
        self.fill(name="ops", url=f"smtp://{OUTSIDE}:2525", to="a@example.com, b@example.com",
                  **{"from": "martlet@example.com"})
        self.dialog.get_by_label("Yes, do it anyway").check()
        self.confirm("Add and test", "ops is replaced", "alert receiver add ops --type mail .* --to b@example.com")
        self.assertIn("mail a@example.com, b@example.com", (FOLDER / "received").read_text())
        self.button("Test").click()
        self.confirm("Test", "sends a test", "alert test ops")
        self.button("Remove").click()
        self.confirm("Remove", "no more alerts", "alert receiver rm ops")
        expect(self.main).to_contain_text("No receiver gets the alerts")
        self.expect_audit("POST /cluster/alerts/receivers ops", "hook-token")

    def test_certificate_is_ordered(self):
        self.deploy("public", "--route", "public.example.com:80")
        self.button("Set up Let’s Encrypt").click()
        expect(self.dialog.get_by_role("link", name="the terms")).to_be_visible()
        self.inspect("terms")
        self.dialog.locator("[name=authority]").select_option("other")
        self.fill(email="ops@example.com", directory=f"https://{OUTSIDE}:14000/dir")
        verb = "Accept the terms and order"
        self.confirm(verb, "its terms", "proxy update --accept-terms .*/dir", "0 of 1 certificate issued")
        expect(self.main).to_contain_text("For public.example.com:")
        self.button("Change CA").click()
        self.fill(root=(FOLDER / "pebble.crt").read_text())
        self.confirm(verb, "its terms", "proxy update .* --acme-ca root.pem", "1 of 1 certificate issued")

    def test_join_command_is_that_of_clusterctl(self):
        for role in "worker", "manager":
            token = ctl("manager", "token", role, "--quiet")
            self.button("Add a node").click()
            self.dialog.get_by_label("Role").select_option(role)
            expect(self.dialog).to_contain_text(f"node add --role {role}")
            self.assertNotIn(token, self.page.content())
            self.dialog.get_by_role("button", name="Show the join command").click()
            expect(self.dialog).to_contain_text(ctl("manager", "token", role).splitlines()[2].strip())
            self.inspect("join")
            self.dialog.get_by_role("button", name="Close").click()
        self.expect_audit("GET /swarm", token)

    def test_login_is_saved_only_if_the_registry_accepts_it(self):
        self.add_login("shop2", "wrong")
        self.expect_refusal("Test and save", PRIVATE)
        self.assertNotIn(PRIVATE, ctl("stack", "configure", "shop2"))
        self.fill(password="secret")
        self.confirm("Test and save", "can read it", f"stack configure shop2 --login ann@{PRIVATE}")
        ctl("stack", "deploy", "shop2", "-c", "-", stdin="services: {web: {image: 'web:1'}}")
        self.open("stacks/shop2/settings", "shop2")
        self.button("Test").click()
        self.confirm("Test", "logs in", f"login {PRIVATE}")
        self.button("Remove").click()
        self.confirm("Remove", "revoke it", f"stack configure shop2 --login-rm {PRIVATE}")
        self.assertNotIn(PRIVATE, ctl("stack", "configure", "shop2"))

    def test_private_image_runs_with_variables_and_volumes(self):
        image = f"{PRIVATE}/vault"
        with tempfile.TemporaryDirectory() as folder, mock.patch.dict(os.environ, DOCKER_CONFIG=folder):
            pathlib.Path(folder, "Dockerfile").write_text("FROM web:1\nENV PRIVATE=yes\n")
            ctl("build", "-t", image, folder)
            ctl("login", PRIVATE, "-u", "ann", "--password-stdin", stdin="secret")
            ctl("image", "push", image)
        ctl("image", "rm", image)
        self.add_login("vault", "secret")
        self.confirm("Test and save", "can read it", "stack configure vault .*")
        self.open("new", "New application")
        self.button("Run an image").click()
        self.fill(image=image, variables="no value")
        expect(self.dialog.get_by_role("alert")).to_contain_text("Variable 1 is not NAME=VALUE")
        self.fill(variables="# a comment\nA=pa$word: #1\n\nB='two words'", volumes="/var/data\nlogs:/logs")
        self.confirm("Deploy", "service vault_web is created", "stack deploy vault -c compose.yaml")
        self.assertEqual(ctl("exec", "vault_web", "sh", "-c", 'echo "$A|$B"'), "pa$word: #1|two words")
        self.open("volumes", "Volumes")
        for volume in "vault_var-data", "vault_logs":
            expect(self.row(volume)).to_be_visible()
