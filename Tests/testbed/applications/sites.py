"""Clients for WordPress and Gitea. Each write has a name, and a content that follows from the name."""
import base64
import http.client
import json
import os
import random
import subprocess
import tempfile
import urllib.parse
from pathlib import Path
from typing import Any, Iterator

USER = "author"
PASSWORD = "not-a-secret-1"
# Longer than the pause of a backup.
TIMEOUT_SECONDS = 30
MAX_PAGES = 1000


class Refused(Exception):
    """The application has answered with an error."""


UNAVAILABLE = (Refused, OSError, http.client.HTTPException, subprocess.SubprocessError, json.JSONDecodeError)


def content_of(name: str) -> bytes:
    """Up to 200 kB of text for a file or a commit, and 1 kB for a row of the database."""
    generator = random.Random(name)
    size = 500 if name.startswith(("post-", "issue-")) else generator.randrange(1000, 100_000)
    return generator.randbytes(size).hex().encode()


class Site:
    """An application that is published on a port of all hosts. Requests go to `address`."""

    port: int
    # Answers once the application has reached its database.
    first_page: str
    kinds: tuple[str, ...]

    def __init__(self, folder: Path, address: str) -> None:
        self.folder = folder
        self.address = address
        self.credentials = folder / "credentials"

    def install(self) -> None:
        """Creates the user, and saves the headers that authenticate later requests."""
        raise NotImplementedError

    def write(self, kind: str, name: str) -> None:
        """Returns once the application has acknowledged the write."""
        raise NotImplementedError

    def read(self) -> dict[str, bytes | None]:
        """The content of each write that the application lists, or None if its file is missing."""
        raise NotImplementedError

    def send(self, method: str, path: str, body: bytes | None = None,
             headers: dict[str, str] | None = None) -> tuple[http.client.HTTPResponse, bytes]:
        saved = json.loads(self.credentials.read_text()) if self.credentials.exists() else {}
        connection = http.client.HTTPConnection(self.address, self.port, timeout=TIMEOUT_SECONDS)
        try:
            connection.request(method, path, body, {"Host": "site.test", **saved, **(headers or {})})
            response = connection.getresponse()
            return response, response.read()
        finally:
            connection.close()

    def submit(self, path: str, **fields: str) -> http.client.HTTPResponse:
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        response, answer = self.send("POST", path, urllib.parse.urlencode(fields).encode(), form)
        if response.status >= 400:
            raise Refused(f"POST {path}: {response.status} {answer[-200:]!r}")
        return response

    def create(self, path: str, body: bytes | dict[str, Any], headers: dict[str, str] | None = None) -> Any:
        if isinstance(body, dict):
            body = json.dumps(body).encode()
        response, answer = self.send("POST", path, body, {"Content-Type": "application/json", **(headers or {})})
        if response.status != 201:
            raise Refused(f"POST {path}: {response.status} {answer[-200:]!r}")
        return json.loads(answer)

    def download(self, url: str) -> bytes | None:
        path = url if url.startswith("/") else urllib.parse.urlsplit(url).path
        response, answer = self.send("GET", path)
        if response.status not in (200, 404):
            raise Refused(f"GET {path}: {response.status} {answer[-200:]!r}")
        return answer if response.status == 200 else None

    def pages(self, path: str, size: int) -> Iterator[Any]:
        """The items of a list with `size` items on a page."""
        for page in range(1, MAX_PAGES):
            response, answer = self.send("GET", f"{path}&page={page}")
            if b"rest_post_invalid_page_number" in answer:
                return
            if response.status != 200:
                raise Refused(f"GET {path}: {response.status} {answer[-200:]!r}")
            items = json.loads(answer)
            yield from items
            if len(items) < size:
                return


class WordPress(Site):
    """Posts are in the database. An upload is a row and a file."""

    port = 8080
    first_page = "/wp-admin/install.php"
    kinds = ("post", "upload")
    api = "/?rest_route=/wp/v2"

    def install(self) -> None:
        self.submit("/wp-admin/install.php?step=2", weblog_title="Blog", user_name=USER, admin_password=PASSWORD,
                    admin_password2=PASSWORD, pw_weak="1", admin_email="author@site.test", blog_public="0")
        login = self.submit("/wp-login.php", log=USER, pwd=PASSWORD, rememberme="forever")
        cookies = {"Cookie": "; ".join(line.split(";")[0] for line in login.headers.get_all("Set-Cookie", []))}
        response, nonce = self.send("GET", "/wp-admin/admin-ajax.php?action=rest-nonce", headers=cookies)
        if response.status != 200:
            raise Refused(f"the login has failed: {response.status}")
        self.credentials.write_text(json.dumps({**cookies, "X-WP-Nonce": nonce.decode()}))

    def write(self, kind: str, name: str) -> None:
        if kind == "post":
            self.create(f"{self.api}/posts", {"title": name, "content": content_of(name).decode(), "status": "publish"})
        else:
            self.create(f"{self.api}/media&title={name}", content_of(name),
                        {"Content-Type": "text/plain", "Content-Disposition": f"attachment; filename={name}.txt"})

    def read(self) -> dict[str, bytes | None]:
        query = "context=edit&orderby=id&order=asc&per_page=100&_fields=title.raw"
        found: dict[str, bytes | None] = {}
        for post in self.pages(f"{self.api}/posts&{query},content.raw", 100):
            found[post["title"]["raw"]] = post["content"]["raw"].encode()
        for upload in self.pages(f"{self.api}/media&{query},source_url", 100):
            found[upload["title"]["raw"]] = self.download(upload["source_url"])
        return found


class Gitea(Site):
    """Issues are in the database, and commits in files. An attachment is a row and a file."""

    port = 3000
    first_page = "/user/sign_up"
    kinds = ("issue", "commit", "attachment")
    api = f"/api/v1/repos/{USER}/notes"

    def install(self) -> None:
        self.submit("/user/sign_up", user_name=USER, email="author@site.test", password=PASSWORD, retype=PASSWORD)
        login = {"Authorization": "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()}
        token = self.create(f"/api/v1/users/{USER}/tokens", {"name": "test", "scopes": ["all"]}, login)
        self.credentials.write_text(json.dumps({"Authorization": f"token {token['sha1']}"}))
        self.create("/api/v1/user/repos", {"name": "notes", "auto_init": True, "readme": "Default"})
        self.create(f"{self.api}/issues", {"title": "Attachments"})
        self.git(self.folder, "clone", "--bare", self.remote(), "clone")

    def remote(self) -> str:
        return f"http://{self.address}:{self.port}/{USER}/notes.git"

    def git(self, folder: Path, *arguments: str, text: bytes = b"") -> bytes:
        header = "Authorization: " + json.loads(self.credentials.read_text())["Authorization"]
        options = ["-c", f"http.extraHeader={header}", "-c", f"user.name={USER}", "-c", "user.email=author@site.test"]
        environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1", "GIT_TERMINAL_PROMPT": "0"}
        result = subprocess.run(["git", *options, *arguments], cwd=folder, env=environment, input=text,
                                capture_output=True, timeout=TIMEOUT_SECONDS)
        if result.returncode != 0:
            raise Refused(f"git {arguments[0]}: {result.stderr[-400:]!r}")
        return result.stdout

    def write(self, kind: str, name: str) -> None:
        content = content_of(name)
        if kind == "issue":
            self.create(f"{self.api}/issues", {"title": name, "body": content.decode()})
        elif kind == "attachment":
            head = f'--part\r\nContent-Disposition: form-data; name="attachment"; filename="{name}.txt"\r\n\r\n'
            self.create(f"{self.api}/issues/1/assets", head.encode() + content + b"\r\n--part--\r\n",
                        {"Content-Type": "multipart/form-data; boundary=part"})
        else:
            # Each commit has its own branch. On one branch, the next push would bring lost commits back.
            clone = self.folder / "clone"
            blob = self.git(clone, "hash-object", "-w", "--stdin", text=content).decode().strip()
            tree = self.git(clone, "mktree", text=f"100644 blob {blob}\tnote\n".encode()).decode().strip()
            commit = self.git(clone, "commit-tree", "-p", "HEAD", "-m", name, tree).decode().strip()
            self.git(clone, "push", self.remote(), f"{commit}:refs/heads/{name}")

    def read(self) -> dict[str, bytes | None]:
        found: dict[str, bytes | None] = {}
        # The newest issue comes first, so a new one makes a page repeat an issue, but never skip one.
        for issue in self.pages(f"{self.api}/issues?limit=50", 50):
            found[issue["title"]] = issue["body"].encode()
            for asset in issue["assets"]:
                found[asset["name"].removesuffix(".txt")] = self.download(asset["browser_download_url"])
        with tempfile.TemporaryDirectory(dir=self.folder) as scratch:
            clone = Path(scratch)
            self.git(clone, "clone", "--mirror", self.remote(), ".")
            self.git(clone, "fsck", "--full", "--strict")
            notes = self.git(clone, "branch", "--list", "--format=%(refname):note %(refname:short)", "commit-*")
            # Two lines for each branch: its name, and the content of its note.
            lines = self.git(clone, "cat-file", "--batch=%(rest)", text=notes).splitlines()
            found.update(zip(map(bytes.decode, lines[::2]), lines[1::2]))
        return found
