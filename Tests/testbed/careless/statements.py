"""Finds what a command has said about data. Only such a statement of a command that has succeeded excuses a loss."""

import enum
import re
from dataclasses import dataclass, field


class Effect(enum.Enum):
    LEAVES = "the user has chosen that a service starts empty, or on files that it has used earlier"
    WARNS = "a service starts empty or on earlier files without such a choice, which a database must not do"
    RESTORES = "a service returns to the rows of a backup or a snapshot"
    UNDOES = "a service returns to the rows that a restore has replaced"
    KEEPS = "a restore leaves a place as it is"
    TEARS = "a service starts on files that were read while they changed"
    DOUBLES = "a second server with other rows runs under one name"


RESTORE = r"backup (restore|recover)|rollback .*--with-data"
# The effect, a pattern for the command, and one for the lines of its output. A line applies to the places it names.
RULES = [
    (Effect.LEAVES, r"(volume|system) (rm|prune)", r"^(?!Warning|keep )"),
    (Effect.LEAVES, r"stack rm .*--volumes", r"^volume \S+ removed"),
    (Effect.LEAVES, r"volume release|node rm", r" gave up "),
    (Effect.LEAVES, r"volume bind", r" will use "),
    (Effect.LEAVES, r"volume replace .*--empty", r"without the files of"),
    (Effect.LEAVES, r"--as-is", r"only (its|the) dump"),
    (Effect.WARNS, r"", r"starts with the files that are there|no longer mounts|now mounts it at"),
    (Effect.WARNS, r"", r"without the old data|A task that moves starts with empty ones"),
    (Effect.WARNS, r"", r"which the new service \S+ does not get"),
    (Effect.RESTORES, RESTORE, r"restored on host|has loaded its dump|^  the .*(volume|folder|directory)"),
    (Effect.RESTORES, r"snapshot restore", r"is restored"),
    (Effect.UNDOES, r"backup undo", r"is undone"),
    (Effect.KEEPS, RESTORE, r"is not restored(?! yet)|kept as it is|^\S+ +host\d +kept\b"),
    (Effect.KEEPS, RESTORE, r"keeps its current|does not get the restored files"),
    (Effect.KEEPS, r"--as-is", r"only (its|the) dump"),
    (Effect.TEARS, RESTORE, r"the backup read .*while|starts on its files as they are"),
    (Effect.DOUBLES, r"", r"database servers under one name.*starts empty"),
]
# These commands promise all data of the stack, except for the places that they name as kept.
RESTORES_ALL = r"backup (recover|restore .*--stack shop)(?!.*--(as[ =]|plan|cancel))"
# These commands promise to remove only what no service needs, so they excuse no loss of a service that exists.
PRUNES = r"(volume|system) prune|volume rm --force"
# These lines name a service, because it has no place yet or several.
ABOUT_SERVICE = r"without the old data|starts with empty ones| will use |(its|the) dump"


@dataclass
class Moment:
    """The time in which a backup or a snapshot has read the files."""
    begin: int
    end: int


@dataclass(eq=False)
class Statement:
    effect: Effect
    command: str
    # When the command began.
    time: int
    # Empty for a statement about the whole stack.
    line: str
    # For a restore: the backups that the command has named.
    moments: list = field(default_factory=list)
    # The services to which it does not apply.
    spared: frozenset = frozenset()

    def names(self, names):
        words = {word.rstrip(".:") for word in re.split(r"[\s,;'\"()]+", self.line)}
        return not self.line or not words.isdisjoint(names)

    def is_about(self, server, places):
        """Whether it names one of these places of the server."""
        if server.service in self.spared:
            return False
        if server.is_global and re.search(r"\bhost\d", self.line) and not self.names({server.node}):
            return False
        if self.effect in (Effect.DOUBLES, Effect.TEARS) or re.search(ABOUT_SERVICE, self.line):
            places = places | {server.service, f"{server.service}.1"}
        return self.names(places)


def statements(command, time, output, moments, services):
    """The statements of a command that has succeeded. `services` returns the names of those that exist."""
    spared = frozenset(services() if re.search(PRUNES, command) else [])
    found = [Statement(effect, command, time, line, moments if effect is Effect.RESTORES else [], spared)
             for effect, commands, lines in RULES if re.search(commands, command)
             for line in output.splitlines() if line and re.search(lines, line)]
    if re.search(RESTORES_ALL, command):
        found.append(Statement(Effect.RESTORES, command, time, "", moments))
    return found
