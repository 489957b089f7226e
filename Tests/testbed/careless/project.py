"""The Compose project of the stack shop.

  db           a database, whose tag moves
  web, worker  two programs that write to one place
  broker       a program that files its data under its host name (two of three seeds)
  metrics      a global database (two of three seeds)
  orders       a real PostgreSQL, and
  notes        a real SQLite in WAL mode (both only if their images are given)
"""

import copy
import json

from images import POSTGRES_DATA

WHO = "{{.Service.Name}} {{.Task.Slot}} {{.Node.Hostname}} {{.Task.ID}}"


class Project:
    def __init__(self, cluster, images, random, has_real_databases):
        self.cluster = cluster
        self.images = images
        self.directory = cluster.srv / "shop"
        self.witness_mount = f"{cluster.directory}/witness:/witness:ro"
        database = random.choice(["./db", "./db", f"{cluster.srv}/postgres", "postgres", None])
        media = random.choice(["./media", f"{cluster.srv}/media", "media"])
        services = {
            "db": self.service("db", "postgres:latest", *[f"{database}:{POSTGRES_DATA}"] * bool(database)),
            "web": self.application("web", f"{media}:/media"),
            "worker": self.application("worker", f"{media}:/media") | {"depends_on": ["web"]}}
        if random.random() < 2 / 3:
            mounts = random.choice([[], ["queues:/var/lib/rabbitmq"]])
            services["broker"] = self.service("broker", "rabbitmq:4", *mounts)
        if random.random() < 2 / 3:
            services["metrics"] = self.service("metrics", "mariadb:11", "metrics:/var/lib/mysql")
            services["metrics"]["deploy"]["mode"] = "global"
        if has_real_databases:
            services |= self._real_databases(random)
        self.file = {"version": "3.8", "services": services}
        self.mark_deployed()

    def _real_databases(self, random):
        orders, notes = (random.choice([name, f"./{name}"]) for name in ["orders", "notes"])
        postgres = self.service("orders", "", f"{orders}:{POSTGRES_DATA}") | {"image": "postgres:15"}
        # On a busy machine, initdb takes longer than the default.
        postgres["stop_grace_period"] = "40s"
        postgres["environment"] |= {
            # Over TCP, because the entrypoint's temporary server answers on the Unix socket.
            "CLIENT": "exec psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -U shop shop",
            "DATA": POSTGRES_DATA, "DATABASE": "1",
            "POSTGRES_USER": "shop", "POSTGRES_DB": "shop", "POSTGRES_PASSWORD": "not-a-secret"}
        sqlite = self.service("notes", "", f"{notes}:/data") | {"image": "sqlite:3"}
        sqlite["environment"] |= {
            "DATA": "/data",
            "CLIENT": "exec sqlite3 -bail -cmd '.timeout 30000' -cmd 'pragma journal_mode=wal' /data/notes.db"}
        return {"orders": postgres, "notes": sqlite}

    def mark_deployed(self):
        self.deployed = copy.deepcopy(self.file), self.directory, self.images.postgres_data

    def return_to(self, deployed, ledgers):
        """Returns to an earlier value of `deployed`, with only the services of these ledgers."""
        file, self.directory, postgres_data = deployed
        services = {key: service for key, service in file["services"].items()
                    if service["environment"]["LEDGER"] in ledgers}
        self.file = {"version": file["version"], "services": copy.deepcopy(services)}
        if postgres_data != self.images.postgres_data:
            self.images.publish_postgres(postgres_data)

    def service(self, ledger, image, *mounts):
        return {"image": f"{self.images.registry}/{image}", "environment": {"LEDGER": ledger, "WHO": WHO},
                "volumes": [*mounts, self.witness_mount],
                "deploy": {"labels": {}, "update_config": {"monitor": "100ms"},
                           "restart_policy": {"condition": "any", "delay": "200ms"}}}

    def application(self, ledger, mount):
        service = self.service(ledger, "", mount) | {"image": "app:1", "command": ["application"]}
        service["environment"]["DATA"] = mount.split(":")[1]
        return service

    def write(self, file=None, name="compose.yaml"):
        """Declares the named volumes, and writes the file to the project's directory."""
        file = file or self.file
        sources = [mount.split(":")[0] for service in file["services"].values() for mount in service["volumes"]]
        directory = self.cluster.on_host1(self.directory)
        directory.mkdir(exist_ok=True)
        volumes = {source: {} for source in sources if "/" not in source}
        (directory / name).write_text(json.dumps(file | {"volumes": volumes}, indent=1))

    @property
    def ledgers(self):
        return [name for service in self.file["services"].values()
                if (name := service["environment"]["LEDGER"]) != "extra"]

    def key(self, ledger):
        """The name of its service in the file."""
        services = self.file["services"]
        return next(key for key in services if services[key]["environment"]["LEDGER"] == ledger)

    def settings(self, ledger):
        return self.file["services"][self.key(ledger)]

    def data_mount(self, ledger):
        """The source and the target of its data in the file. The source is None for the image's VOLUME."""
        for mount in self.settings(ledger)["volumes"]:
            source, target = mount.split(":")[:2]
            if target not in ("/witness", "/dumps"):
                return source, target
        return None, self.images.postgres_data if ledger == "db" else "/var/lib/rabbitmq"

    def set_data_mount(self, ledger, source, target):
        """The worker always has the mount of web."""
        for each in ["web", "worker"] if ledger in ("web", "worker") else [ledger]:
            settings = self.settings(each)
            others = [mount for mount in settings["volumes"] if mount.split(":")[1] in ("/witness", "/dumps")]
            settings["volumes"] = [f"{source}:{target}"] * bool(source) + others

    def summary(self):
        return ", ".join(f"{ledger} in {self.data_mount(ledger)[0] or 'its VOLUME'}" for ledger in self.ledgers)
