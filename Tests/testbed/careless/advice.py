"""Follows the advice in messages. It knows no particular message, so it works with every version."""

import re

from witness import now

# A change of several places can be refused once for each.
ROUNDS = 4
USAGE_ERROR = 64
# The user does not give up a whole node, manager, stack or service, and does not change the target of backups.
IGNORED = r"clusterctl (backup configure|node (rm|demote)|stack rm|service rm|leave|reconnect|join|init|manager)"


class Advice:
    def __init__(self, shell, table, judge, random, fill):
        """`fill` replaces the placeholders of the table."""
        self._shell = shell
        self._table = table
        self._judge = judge
        self._random = random
        self._fill = fill

    def insist(self, command, node="host1", is_harmless=False):
        """Runs a command. While it fails, follows one piece of its advice and runs it again."""
        result = self._shell.run(command, node, is_harmless)
        tried = {command}
        for _ in range(ROUNDS):
            if result or result.status in (None, USAGE_ERROR):
                break
            followed = self.follow(result, tried)
            if followed is None:
                break
            is_repetition = self._table.name_of(followed.command) == self._table.name_of(command)
            result = followed if is_repetition or not followed else self._shell.run(command, node)
        return result

    def follow(self, result, tried):
        """Runs one suggested command that is not in `tried`, and adds it there. Returns None if there is none."""
        for text in result.error, result.output:
            choices = [command for command in self._suggestions(result, text) if command not in tried]
            if choices:
                command = self._random.choice(choices)
                tried.add(command)
                followed = self._shell.run(self._fill(command), result.node)
                if re.search(r"unknown (option|command)", followed.error):
                    self._judge.fault(f"the advice '{command}' is not valid", "a suggested command works", now())
                return followed
        return None

    def _suggestions(self, result, text):
        commands = [self._complete(command) for command in re.findall(r"'(clusterctl [^']*)'", text)]
        if not result and not re.match(r"clusterctl (leave|init)", result.command):
            options = re.findall(r"(?<![\w-])--[a-z][a-z-]+", re.sub(r"'clusterctl [^']*'", "", result.error))
            commands += [f"{result.command} {option}" for option in options
                         if option not in result.command and f"{option}`" in self._help(result.command)]
        return sorted(set(filter(None, commands)))

    def _help(self, command):
        return self._table.help.get(self._table.name_of(command), "")

    def _complete(self, command):
        """Adds what a message leaves to the user. Returns None for a command that the user would not run."""
        name = self._table.name_of(command)
        if command == "clusterctl image load":
            return command + " --input {archive}"
        command = re.sub(r"\bNODE\b", "{node}", command)
        arguments = command.removeprefix(name or "")
        is_incomplete = re.search(r" [A-Z]{2,}\b", arguments) or not re.search(r" [^ -]", arguments)
        if name in self._table.not_drawn or re.match(IGNORED, command) or is_incomplete:
            return None
        if self._table.has_option(command, "--yes") and "--yes" not in command:
            command += " --yes"
        if self._table.has_option(command, "--timeout") and self._table.has_option(command, "--detach"):
            command += " {wait}"
        return command
