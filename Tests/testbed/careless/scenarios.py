"""Steps of several commands that belong together. Each begins on a healthy cluster, and may leave it in any state."""

import edits
from images import POSTGRES_DATA
from shell import wait_until
from user import START_SECONDS
from witness import now

# Three heartbeats, and time for a busy machine.
DOWN_SECONDS = 40
DATABASES = {"db", "orders"}


def harmless_edits(user):
    user.edit(user.random.sample(edits.HARMLESS, 2), is_harmless=True)


def new_place(user):
    """Changes the place of one service, and perhaps more, and perhaps rolls that back."""
    # For an unknown program, a new name with a new place is a new service.
    others = [edits.set_variable, edits.publish_patch] + [edits.rename_service] * (user.ledger in DATABASES)
    user.edit([user.random.choice(edits.NEW_PLACES), *user.random.sample(others, user.random.randrange(3))])
    if user.random.random() < 1 / 2:
        user.do("clusterctl stack rollback shop --yes {wait}")


def new_shared_place(user):
    user.ledger = "web"
    user.edit([user.random.choice(edits.NEW_PLACES)])


def rename_database_and_volume(user):
    user.ledger = "db"
    user.edit([edits.rename_service, edits.new_volume])


def lasting_edit(user):
    """Changes that stay for the later steps. Some would give up the anonymous volume of an unknown program."""
    choices = [edits.mount_parent, edits.save_data]
    if user.project.data_mount(user.ledger)[0] or user.ledger in DATABASES:
        choices += [edits.start_first, edits.rename_service]
    user.edit([user.random.choice(choices)])


def mistake(user):
    user.edit([edits.set_variable, user.random.choice(edits.MISTAKES)], is_kept=False)


def second_database(user):
    user.ledger = "orders" if "orders" in user.project.ledgers else "db"
    choices = [edits.copy_service, edits.global_copy, edits.copy_through_link, edits.start_first,
               edits.replica_on_each_node]
    user.edit([user.random.choice(choices)], is_kept=False)


def restart_global_database(user):
    user.ledger = "metrics" if "metrics" in user.project.ledgers else "db"
    user.edit([edits.start_first], is_kept=False)


def rename_project(user):
    """`mv shop shop-prod`, and a deployment from there. The user then keeps the new name, or goes back."""
    def move(name):
        old, new = user.project.directory, user.project.directory.with_name(name)
        user.shell.note(f"mv {old.name} {name}")
        user.cluster.on_host1(old).rename(user.cluster.on_host1(new))
        user.project.directory = new

    if user.project.directory.name != "shop":
        return move("shop")
    move("shop-prod")
    user.once("clusterctl stack deploy --timeout 10s")
    if user.random.random() < 1 / 2:
        move("shop")


def move_tag(user):
    """The tag moves to an image with another VOLUME, as it did with PostgreSQL 18."""
    images = user.project.images
    before = images.postgres_data
    images.publish_postgres("/var/lib/postgresql/18" if before == POSTGRES_DATA else POSTGRES_DATA)
    user.shell.note(f"postgres:latest now has its VOLUME at {images.postgres_data}")
    user.do(user.random.choice([
        "clusterctl stack deploy shop --resolve-image always {wait}", "clusterctl stack upgrade shop --yes {wait}",
        "clusterctl service restart shop_{database_key} {wait}"]))
    if user.random.random() < 1 / 2:
        user.shell.note(f"postgres:latest has its VOLUME at {before} again")
        images.publish_postgres(before)


def restore(user, backup):
    scope = user.random.choice(["--stack shop", "--stack shop", "--service {service}", "{volume}"])
    command = f"clusterctl backup restore {scope} --backup {backup} --yes"
    if backup and not (result := user.do(command)) and scope == "--stack shop":
        user.judge.fault(f"'{command}' has failed: {result.error.strip()[:600]}", "a new backup is restored", now())


def back_up_and_restore(user):
    if user.random.random() < 1 / 3:
        user.once("clusterctl stack stop shop")
    backup = user.back_up()
    if user.random.random() < 1 / 3:
        user.once(user.random.choice(["clusterctl stack rm shop --yes", "clusterctl stack rm shop --yes --volumes"]))
    restore(user, backup)


def undo_restore(user):
    restore(user, user.back_up())
    user.do("clusterctl backup undo --yes")


def restore_after_new_place(user):
    backup = user.back_up()
    user.edit([user.random.choice(edits.NEW_PLACES)])
    restore(user, backup)


def back_up_by_command(user):
    """A backup command with or without the database's own files, and with or without a command that loads the dump."""
    user.ledger = "db"
    keeps_files, loads = user.random.random() < 1 / 2, user.random.random() < 1 / 2
    user.shell.note(f"edit db: back_up_by_command, keeps_files={keeps_files}, loads={loads}")
    edits.back_up_by_command(user.project, keeps_files, loads)
    user.deploy(is_harmless=True)
    restore(user, user.back_up())


def broken_link(user):
    """The link to the backups breaks during a backup or a restore."""
    with user.breaking_link():
        if user.random.random() < 1 / 2:
            user.back_up()
        else:
            user.do("clusterctl backup restore {volume} --yes")


def roll_back_with_data(user):
    user.edit([edits.save_data, edits.publish_patch], is_harmless=True)
    user.do("clusterctl stack rollback shop --with-data --yes --timeout 60s")
    # A backup before each later deployment would take most of the seed's time.
    user.project.file.pop("x-martlet", None)


def snapshots(user):
    """Only a named volume can get the driver that has snapshots."""
    if "/" in (user.project.data_mount(user.ledger)[0] or "/"):
        user.edit([edits.new_volume])
        wait_until(user.are_all_writing, START_SECONDS)
    user.do("clusterctl volume move {volume} --driver martlet --opt size=1M " + user.server(user.ledger).node)
    name = user.fill("snapshot{number}")
    user.do(f"clusterctl volume snapshot create {{volume}} {name}")
    user.do(f"clusterctl volume snapshot restore {{volume}} {name} --yes")


def neighbors(user):
    """Other databases have their own files, and share directories for dumps and for archived logs."""
    project = user.project
    dumps = f"{user.cluster.srv}/dumps:/dumps"

    def database(name, *mounts):
        return project.service("extra", "postgres:15", f"{name}:{POSTGRES_DATA}", *mounts)

    archive = "archive:/var/lib/postgresql/archive"
    pair = {"primary": database("primary", archive, dumps), "standby": database("standby", archive)}
    # The stack `store` may have had other databases, about whose data the node would ask.
    project.write({"services": pair}, "billing.yaml")
    project.write({"services": {"pages": database("pages", dumps)}}, "wiki.yaml")
    for stack in "billing", "wiki":
        user.do(f"clusterctl stack deploy {stack} --compose-file {stack}.yaml {{wait}}", is_harmless=True)


def reboot(user):
    user.shell.note(f"power off {user.node}")
    user.is_calm = False
    user.cluster.power_off(user.node)


def move_data(user):
    user.do(user.random.choice(["clusterctl volume move {volume} {other}",
                                "clusterctl node drain {node} --move-volumes --wait --timeout 30s"]))


def dead_node(user):
    """A worker with data dies. The user works on, and follows the advice of `status`. Then the worker returns."""
    if user.server(user.ledger).node == "host1":
        user.do("clusterctl volume move {volume} {other}")
        wait_until(user.are_all_writing, START_SECONDS)
    node = max(user.server(user.ledger).node, "host2")
    user.shell.note(f"power off {node}")
    user.is_calm = False
    user.cluster.power_off(node)
    wait_until(lambda: node not in user.cluster.members(), DOWN_SECONDS)
    user.once("clusterctl " + user.random.choice([
        "stack deploy shop --detach", "stack restart shop --detach", f"node rm {node}", f"node rm --force {node}",
        "backup run"]))
    user.node = "host1"
    user.advice.follow(user.once("clusterctl status"), set())


ON_ANY_CLUSTER = [harmless_edits, new_place, new_shared_place, rename_database_and_volume, lasting_edit, mistake,
                  mistake, second_database, restart_global_database, rename_project, move_tag, back_up_and_restore,
                  restore_after_new_place, undo_restore, back_up_by_command, broken_link, roll_back_with_data,
                  snapshots, neighbors, reboot]
ON_SEVERAL_NODES = [move_data, dead_node]
