"""Changes of the Compose file. Each gets the project, the ledger of one service, a new name and a node."""

import copy

LOAD_LABEL = "martlet.backup.load"


def set_variable(project, ledger, name, node):
    project.settings(ledger)["environment"]["SETTING"] = name


def add_database(project, ledger, name, node):
    project.file["services"].pop("reports", None)
    project.file["services"]["reports"] = project.service("extra", "postgres:15")


def save_data(project, ledger, name, node):
    project.file["x-martlet"] = {"save_data": True}


def publish_patch(project, ledger, name, node):
    project.images.publish_postgres(project.images.postgres_data)


def start_first(project, ledger, name, node):
    project.settings(ledger)["deploy"]["update_config"]["order"] = "start-first"
    set_variable(project, ledger, name, node)


def rename_service(project, ledger, name, node):
    services = project.file["services"]
    services[f"{ledger}{name}"] = services.pop(project.key(ledger))
    project.settings("worker")["depends_on"] = [project.key("web")]


def new_volume(project, ledger, name, node):
    project.set_data_mount(ledger, f"{ledger}{name}", project.data_mount(ledger)[1])


def new_directory(project, ledger, name, node):
    project.set_data_mount(ledger, f"{project.cluster.srv}/{ledger}{name}", project.data_mount(ledger)[1])


def new_relative_directory(project, ledger, name, node):
    project.set_data_mount(ledger, f"./{ledger}{name}", project.data_mount(ledger)[1])


def directory_from_git(project, ledger, name, node):
    new_relative_directory(project, ledger, name, node)
    directory = project.cluster.on_host1(project.directory) / f"{ledger}{name}"
    directory.mkdir(exist_ok=True)
    (directory / ".gitkeep").touch()


def remove_service(project, ledger, name, node):
    del project.file["services"][project.key("worker" if ledger == "web" else ledger)]


def remove_mount(project, ledger, name, node):
    project.set_data_mount(ledger, None, None)


def mistype_target(project, ledger, name, node):
    source, target = project.data_mount(ledger)
    project.set_data_mount(ledger, source, f"{target}-old")


def mount_parent(project, ledger, name, node):
    ledger = ledger if ledger == "orders" else "db"
    project.set_data_mount(ledger, project.data_mount(ledger)[0], "/var/lib/postgresql")


def two_replicas(project, ledger, name, node):
    project.settings(ledger)["deploy"]["replicas"] = 2


def replica_on_each_node(project, ledger, name, node):
    project.settings("db")["deploy"] |= {"replicas": 2, "placement": {"max_replicas_per_node": 1}}


def copy_service(project, ledger, name, node):
    twin = project.file["services"]["twin"] = copy.deepcopy(project.settings(ledger))
    twin["environment"]["LEDGER"] = "extra"
    twin["deploy"]["labels"] = {}


def global_copy(project, ledger, name, node):
    copy_service(project, ledger, name, node)
    project.file["services"]["twin"]["deploy"]["mode"] = "global"


def copy_through_link(project, ledger, name, node):
    copy_service(project, ledger, name, node)
    source, target = project.data_mount(ledger)
    if source and "/" in source:
        project.cluster.on_host1(project.directory / f"link{name}").symlink_to(source)
        project.file["services"]["twin"]["volumes"] = [f"./link{name}:{target}", project.witness_mount]


def pin_to_node(project, ledger, name, node):
    project.settings(ledger)["deploy"]["placement"] = {"constraints": [f"node.hostname=={node}"]}


def break_command(project, ledger, name, node):
    project.settings(ledger)["command"] = ["false"]


def back_up_by_command(project, keeps_files, loads):
    """The command also writes two large files, which a backup reads between the log and its tail."""
    settings = project.settings("db")
    if "dumps:/dumps" not in settings["volumes"]:
        settings["volumes"].append("dumps:/dumps")
    command = "cd $$DATA && cp db.log /dumps/db.dump && truncate -s 12M db.pages1 db.pages2 && touch db.pages?"
    labels = settings["deploy"]["labels"] = {"martlet.backup.command": command}
    if not keeps_files:
        labels["martlet.backup.exclude"] = project.images.postgres_data
    if loads:
        labels[LOAD_LABEL] = "cd $$DATA && cp /dumps/db.dump new && mv new db.log && sleep 0.2"


# The cluster must accept these at once.
HARMLESS = [set_variable, add_database, publish_patch]
# The user keeps these if their deployment succeeds in the end.
NEW_PLACES = [new_volume, new_directory, new_relative_directory, directory_from_git]
# The user notices these mistakes, and takes them back.
MISTAKES = [start_first, remove_service, remove_mount, mistype_target, mount_parent, two_replicas,
            replica_on_each_node, copy_service, global_copy, copy_through_link, pin_to_node, break_command]
