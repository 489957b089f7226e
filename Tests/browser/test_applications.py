"""New applications, and the page of an application."""

import os
import pathlib
import re
import shutil
import tarfile
import tempfile

from playwright.sync_api import expect

from case import TIMEOUT_MS, PageTest
from dashboard import ctl

TEMPLATES = pathlib.Path(__file__).resolve().parent.parent / "testbed" / "app-templates"


def page_of(stack):
    return ctl("exec", f"{stack}_web", "cat", "/data/www/index.html")


def publish(build):
    """Pushes another build of notes:latest to the registry."""
    image = f"{os.environ['REGISTRY']}/notes"
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "Dockerfile").write_text(f"FROM web:1\nENV BUILD={build}\n")
        ctl("build", "-t", image, folder)
    ctl("image", "push", image)
    ctl("image", "rm", image)


class ApplicationTests(PageTest):
    def setUp(self):
        super().setUp()
        ctl("app", "configure", "--templates", str(TEMPLATES))

    def remove_afterwards(self, stack):
        self.addCleanup(ctl, "stack", "rm", "--volumes", "--yes", stack, check=False)

    def install(self, stack):
        self.remove_afterwards(stack)
        ctl("app", "install", "notes", "--name", stack, "--domain", f"{stack}.test")

    def download(self, name):
        with self.page.expect_download() as transfer:
            self.row(name).get_by_role("button", name="Download").click()
        return transfer.value.path()

    def test_template_is_installed_with_four_clicks_and_a_domain(self):
        self.remove_afterwards("notes")
        self.page.on("dialog", lambda alert: self.fail("a script of the template has run"))
        self.main.get_by_role("link", name="New application").click()
        self.inspect("new-application")
        self.main.get_by_role("link", name="Choose a template").click()
        card = self.main.get_by_role("button", name="Notes <b>")
        expect(card).to_contain_text("Keeps <img src=x> notes.")
        expect(card.locator("img")).to_have_attribute("src", re.compile("^data:image/svg"))
        self.inspect("templates")
        card.click()
        self.dialog.get_by_label("Domain").fill("notes.test")
        self.confirm("Install", "route https://notes.test", "app install notes --name notes --domain notes.test")
        self.open("stacks/notes", "notes")
        expect(self.main.locator(".facts")).to_contain_text(re.compile("notes.test.*Last backup.*Template"))
        self.inspect("application")

    def test_postgres_is_installed_without_a_catalog_and_shows_its_role_and_archive(self):
        self.remove_afterwards("postgres")
        with tempfile.TemporaryDirectory() as catalog:
            ctl("app", "configure", "--templates", catalog)
        self.open("new/templates", "Templates")
        self.main.get_by_role("button", name="PostgreSQL").click()
        expect(self.dialog.locator("[aria-busy=false]")).to_contain_text("service postgres_db")
        expect(self.dialog.locator(".notice")).to_have_count(0)
        self.dialog.get_by_role("button", name="Install").click()
        # It builds an image and creates a database.
        expect(self.dialog.get_by_role("status")).to_have_text(re.compile("Done|Failed"), timeout=5 * TIMEOUT_MS)
        self.dialog.get_by_role("link", name="Open the page of postgres").click()
        expect(self.row(re.compile("postgres_db.1.*Leader"))).to_contain_text("primary, no standby")
        archive = self.main.get_by_role("table", name="Archives").get_by_role("row")
        self.reload_until(archive.filter(has_text=re.compile("postgres_db.*OK.*volume postgres_archive")))
        self.inspect("postgres")

    def test_requests_of_a_template_are_warnings(self):
        self.open("new/templates?q=watches")
        expect(self.main.locator(".template")).to_have_count(1)
        self.main.get_by_role("button", name="Monitor").click()
        expect(self.dialog.locator(".notice")).to_contain_text(["uses the node's path /proc", "opens port 9100"])
        self.inspect("template-requests")

    def test_variables_and_domain_are_changed(self):
        self.install("wiki")
        self.open("stacks/wiki/settings", "wiki")
        self.row("admin_password").get_by_role("button", name="Show").click()
        expect(self.row("admin_password")).to_contain_text(ctl("stack", "env", "get", "wiki", "admin_password"))
        self.inspect("application-settings")
        self.button("Add, or paste a .env file").click()
        self.dialog.get_by_label("NAME=VALUE").fill("# pasted\nexport GREETING='good day'\n")
        self.confirm("Set", "GREETING is added", "stack env set wiki --env-file .env")
        self.row("wiki.test").get_by_role("button", name="Change").click()
        self.dialog.get_by_label("Domain").fill("pages.test")
        self.confirm("Change", "main_domain becomes pages.test", "stack env set wiki main_domain=pages.test")
        self.assertEqual(page_of("wiki"), "https://pages.test good day nothing")
        self.row("GREETING").get_by_role("button", name="Remove").click()
        self.confirm("Remove", "GREETING is removed", "stack env unset wiki GREETING")
        self.assertEqual(page_of("wiki"), "https://pages.test hello nothing")

    def test_application_is_changed_upgraded_removed_and_brought_back(self):
        self.remove_afterwards("journal")
        templates = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        compose = shutil.copytree(TEMPLATES / "notes", templates / "notes") / "docker-compose.yml"
        compose.write_text(compose.read_text().replace("web:1", f"{os.environ['REGISTRY']}/notes"))
        publish("first")
        ctl("app", "install", "notes", "--templates", str(templates), "--name", "journal", "--domain", "journal.test")
        password = ctl("stack", "env", "get", "journal", "admin_password")

        self.open("stacks/journal/settings", "journal")
        self.button("Add, or paste a .env file").click()
        self.dialog.get_by_label("NAME=VALUE").fill("SMTP=mail.test")
        self.dialog.get_by_label("Give them to").select_option("web")
        self.confirm("Set", r"\+ SMTP", "stack env set journal --env-file .env --service web")
        self.open("stacks/journal/source")
        expect(self.main).to_contain_text("comes from a template")
        self.button("Edit the override").click()
        override = self.dialog.get_by_label("Compose override file")
        override.fill("services: {web: {volumes: ['more:/more']}}\nvolumes: {more: {}}\n" + override.input_value())
        self.confirm("Deploy", "/more", "stack edit journal --file compose.override.yaml")
        ctl("exec", "journal_web", "sh", "-c", "echo kept >/more/note")

        publish("second")
        self.open("stacks/journal", "journal")
        self.button("Check now").click()
        self.button("Update images").click()
        self.confirm("Upgrade", "journal_web", "stack upgrade journal")

        ctl("backup", "run", "--stack", "journal")
        self.open("stacks/journal/settings")
        self.button("Remove the stack").click()
        self.dialog.get_by_label("Volumes").select_option("--volumes")
        self.confirm("Remove", "journal_more", "stack rm --volumes journal")
        self.open("new", "New application")
        self.button("Restore a removed application").click()
        self.dialog.get_by_label("Stack").fill("journal")
        self.confirm("Restore", "restore the stack journal", "backup restore --stack journal")
        self.assertEqual(ctl("exec", "journal_web", "sh", "-c", "echo $BUILD $SMTP $PASSWORD $(cat /more/note)"),
                         f"second mail.test {password} kept")

    def test_removing_a_protection_needs_a_tick(self):
        self.install("guarded")
        ctl("stack", "edit", "guarded", "--service", "web", "--label", "martlet.route.allow=192.0.2.0/24")
        self.open("stacks/guarded/source", "guarded")
        self.button("Edit the override").click()
        self.dialog.get_by_label("Compose override file").fill("")
        expect(self.dialog.locator(".notice.bad")).to_contain_text("guarded.test loses its allow")
        expect(self.dialog.get_by_role("button", name="Deploy")).to_be_disabled()
        self.dialog.get_by_label("Yes, do it anyway").check()
        self.confirm("Deploy", "loses its allow", "stack edit guarded --file compose.override.yaml")
        self.assertNotIn("allow", ctl("route", "ls"))

    def test_stop_start_restart_and_remove(self):
        self.install("diary")
        self.open("stacks/diary", "diary")
        for verb, plan in ("Stop", "diary_web stops"), ("Start", "diary_web starts"), ("Restart", "gets new tasks"):
            self.button(verb).click()
            self.confirm(verb, plan, f"stack {verb.lower()} diary")
        self.open("stacks/diary/settings")
        self.button("Remove the stack").click()
        self.dialog.get_by_label("Volumes").select_option("--volumes")
        self.confirm("Remove", "diary_data", "stack rm --volumes diary")
        self.assertNotIn("diary", ctl("volume", "ls", "--cluster"))

    def test_data_is_saved_restored_and_downloaded(self):
        self.install("album")
        name = "é" * 70
        ctl("exec", "album_web", "sh", "-c", f"echo saved >/data/www/{name}")
        self.open("stacks/album/data", "album")
        self.button("Back up").click()
        self.confirm("Back up", "/data is backed up", "backup run --stack album")
        ctl("exec", "album_web", "rm", f"/data/www/{name}")
        self.button("Restore").click()
        self.confirm("Restore", "album_data is restored", r"backup restore --stack album --backup \w+")
        self.main.get_by_role("link", name="/data", exact=True).click()
        with tarfile.open(self.download("www/")) as archive:
            self.assertIn("www/index.html", archive.getnames())
        self.main.get_by_role("link", name="www/").click()
        self.assertEqual(self.download(name).read_text(), "saved\n")
        self.inspect("application-files")

    def test_rollback_with_data(self):
        self.remove_afterwards("ledger")
        compose = ("x-martlet: {save_data: true}\nvolumes: {d: {}}\n"
                   "services: {web: {image: 'web:%d', init: true, volumes: ['d:/d']}}")
        for version in 1, 2:
            ctl("stack", "deploy", "ledger", "-c", "-", stdin=compose % version)
            ctl("exec", "ledger_web", "sh", "-c", f"echo {version} >>/d/written")
        self.open("stacks/ledger/data", "ledger")
        self.button("Roll back with data").click()
        self.confirm("Roll back", r"    image: web:2[\s\S]*This data is restored",
                     "stack rollback ledger --to 1 --with-data")
        self.assertEqual(ctl("exec", "ledger_web", "cat", "/d/written"), "1")

    def test_folder_with_its_files_is_deployed(self):
        self.remove_afterwards("site")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "site"
        os.makedirs(folder / "conf")
        (folder / "compose.yaml").write_text(
            "services: {web: {image: 'web:1', init: true, volumes: ['./conf:/conf:ro']}}")
        (folder / "conf" / "a.txt").write_text("from the browser")
        self.open("new", "New application")
        self.main.get_by_label("Open a directory").set_input_files(folder)
        self.confirm("Deploy", r"\+ service site_web", "stack deploy site --files send")
        self.assertEqual(ctl("exec", "site_web", "cat", "/conf/a.txt"), "from the browser")

    def test_image_gets_a_domain_that_can_be_changed(self):
        self.remove_afterwards("web")
        self.open("new", "New application")
        self.button("Run an image").click()
        for label, value in ("Image", "web:1"), ("Domain", "one.test"), ("Port of the container", "80"):
            self.dialog.get_by_label(label, exact=True).fill(value)
        self.confirm("Deploy", "service web_web is created", "stack deploy web -c compose.yaml")
        self.open("stacks/web/settings", "web")
        self.button("Change").click()
        self.dialog.get_by_label("Domain").fill("two.test")
        self.confirm("Change", "deploy.labels.martlet.route",
                     "stack edit web --service web --label martlet.route=two.test:80")
        self.assertIn("two.test", ctl("route", "ls"))

    def test_repository_is_followed(self):
        self.remove_afterwards("hello")
        self.open("new", "New application")
        self.button("Follow a repository").click()
        self.dialog.get_by_label("Address").fill(os.environ["REPOSITORY"])
        self.confirm("Follow", "whenever main changes",
                     "token create follow-hello .* stack configure hello --follow .*")
        self.open("stacks/hello", "hello")
        expect(self.main.locator(".facts")).to_contain_text(os.environ["REPOSITORY"])
        self.main.get_by_role("link", name="Source").click()
        expect(self.main).to_contain_text(re.compile("push a commit.*image: .web:1", re.S))
