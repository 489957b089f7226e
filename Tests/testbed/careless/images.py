"""Builds the images of the test from busybox and server.c, and publishes them in the test's registry."""

import gzip
import hashlib
import http.client
import io
import json
import os
import subprocess
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROGRAMS = ["postgres", "mariadbd", "rabbitmq-server", "application"]
POSTGRES_DATA = "/var/lib/postgresql/data"
MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


class Images:
    def __init__(self, directory, registry):
        self.registry = registry
        # The archive of app:1, which no registry has. Backups must save that image.
        self.archive = directory / "app.tar"
        self.postgres_data = POSTGRES_DATA
        self._builds = 0
        # The images of the real databases run it from this mount.
        server = directory / "witness/server"
        subprocess.run(["cc", "-O1", "-Wall", "-Werror", "-o", server, HERE / "server.c"], check=True)
        subprocess.run([HERE.parents[2] / "deploy/demo/make-image", directory / "busybox.tar"], check=True,
                       stdout=subprocess.DEVNULL)
        with tarfile.open(directory / "busybox.tar") as archive:
            manifest = json.load(archive.extractfile("manifest.json"))[0]
            self._base = json.load(archive.extractfile(manifest["Config"]))
            layer = io.BytesIO(archive.extractfile(manifest["Layers"][0]).read())
        with tarfile.open(fileobj=layer, mode="a") as archive:
            for program in PROGRAMS:
                archive.add(server, f"./usr/bin/{program}")
        self._layer = layer.getvalue()
        self._compressed = gzip.compress(self._layer, 1)

        self._save_application()
        self.publish_postgres(POSTGRES_DATA)
        self._publish("postgres", "15", "postgres", POSTGRES_DATA, "DATABASE=1", f"PGDATA={POSTGRES_DATA}")
        self._publish("mariadb", "11", "mariadbd", "/var/lib/mysql", "DATABASE=1")
        self._publish("rabbitmq", "4", "rabbitmq-server", "/var/lib/rabbitmq", "BY_HOSTNAME=1")

    def publish_postgres(self, data):
        """Moves the tag postgres:latest to a new build, which has its VOLUME at this path."""
        self._builds += 1
        self.postgres_data = data
        self._publish("postgres", "latest", "postgres", data, "DATABASE=1", f"PGDATA={data}", f"BUILD={self._builds}")

    def _configuration(self, command, variables, **more):
        return json.dumps({
            "architecture": self._base["architecture"], "os": "linux",
            "rootfs": {"type": "layers", "diff_ids": [digest(self._layer)]},
            "config": {"Cmd": command, "Env": self._base["config"]["Env"] + variables, **more}}).encode()

    def _save_application(self):
        manifest = [{"Config": "config.json", "RepoTags": ["app:1"], "Layers": ["layer.tar"]}]
        files = {"config.json": self._configuration(["true"], []), "layer.tar": self._layer,
                 "manifest.json": json.dumps(manifest).encode()}
        with tarfile.open(self.archive, "w") as archive:
            for name, content in files.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))

    def _publish(self, name, tag, program, data, *variables):
        configuration = self._configuration([program], [f"DATA={data}", *variables], Volumes={data: {}})
        manifest = {
            "schemaVersion": 2, "mediaType": MANIFEST,
            "config": self._upload(name, configuration, "application/vnd.docker.container.image.v1+json"),
            "layers": [self._upload(name, self._compressed, "application/vnd.docker.image.rootfs.diff.tar.gzip")]}
        self._request("PUT", f"/v2/{name}/manifests/{tag}", json.dumps(manifest), MANIFEST)

    def _upload(self, name, content, media_type):
        location = self._request("POST", f"/v2/{name}/blobs/uploads/").getheader("Location")
        self._request("PUT", f"{location}&digest={digest(content)}", content)
        return {"mediaType": media_type, "size": len(content), "digest": digest(content)}

    def _request(self, method, path, body=None, media_type="application/octet-stream"):
        connection = http.client.HTTPConnection(self.registry, timeout=60)
        connection.request(method, path, body, {"Content-Type": media_type, "Connection": "close"})
        response = connection.getresponse()
        text = response.read()
        if response.status >= 300:
            raise OSError(f"the registry responds to {method} {path} with {response.status}: {os.fsdecode(text)}")
        return response
