import Platform

/// Names our command for one that a user of Compose, Docker, kubectl, Heroku or Kamal has guessed. It runs nothing.
enum CommandHints {
    /// Our command lines, each with the guesses that lead to it.
    static let table: KeyValuePairs<String, String> = [
        "deploy": "compose, compose up, launch, redeploy, apply, container push, container release, deploy --wait",
        "deploy --resolve-image always": "deploy --pull",
        "restart": "deploy --force-recreate, rollout restart, ps restart, dyno restart, machine restart",
        "rollback": "rollout undo, releases rollback",
        "env": "config get",
        "env set NAME=VALUE": "set env, config set",
        "env set --secret NAME=VALUE": "secrets set",
        "env set --secret --env-file FILE": "secrets import",
        "env unset NAME": "config unset, secrets unset",
        "open": "stack open",
        "stack deploy": "stack apply, stack create, stack update, app boot, accessory boot",
        "stack deploy --build": "stack build, stack watch",
        "stack plan": "diff, stack deploy --plan, stack deploy --dry-run",
        "stack ls": "ls, list, get",
        "stack ps":
            "details, stack status, stack info, stack inspect, stack images, app details, app containers, rollout status, machine ls, machine status",
        "stack stop": "down, compose down, compose rm, stack kill, stack pause",
        "stack start": "stack unpause, stack resume",
        "stack restart": "accessory reboot",
        "stack rm":
            "down, delete, remove, destroy, uninstall, undeploy, compose down, addons destroy, stack destroy, stack uninstall, stack undeploy",
        "stack upgrade": "upgrade, update, stack pull, stack update",
        "stack releases": "history, app version, rollout, rollout history",
        "stack rollback": "stack undo",
        "stack edit": "patch, config edit, domains add, domains remove, route add, route rm",
        "stack run": "console, run detached, service run",
        "service deploy": "create, service create, service run, service up",
        "service ls": "ls, list, get, stack port",
        "service ps": "service status, service tasks, rollout status",
        "service scale": "stack scale, ps scale, dyno scale, service start, service scale --replicas",
        "service scale SERVICE=0": "service stop, service kill, service down, ps stop",
        "service update": "update, set, patch, label, annotate, service edit, service env, service upgrade",
        "service update SERVICE --image IMAGE": "set image",
        "service update SERVICE --route-add HOST:PORT": "expose, domains add, route add, route create",
        "service update SERVICE --route-rm HOST": "domains remove, route rm",
        "service update SERVICE --network-add NETWORK": "network connect",
        "service update SERVICE --network-rm NETWORK": "network disconnect",
        "service deploy NAME --image IMAGE --scale MIN-MAX": "autoscale",
        "service update SERVICE --mount-add VOLUME:PATH": "volume attach, volume mount",
        "service update SERVICE --route-opt maintenance=true": "maintenance on, app maintenance",
        "service update SERVICE --route-opt-rm maintenance": "maintenance off, app live",
        "service restart": "rollout restart, ps restart", "service rollback": "rollout undo",
        "service inspect": "inspect, describe",
        "service rm": "delete, remove",
        "container rm --force CONTAINER": "task rm",
        "container create": "create",
        "container inspect": "inspect",
        "container diff": "diff",
        "container export": "export",
        "container update": "update",
        "exec": "shell, ssh, debug, ps exec, pg psql, postgres connect",
        "image history": "history, image inspect",
        "image ls --format json": "image inspect",
        "image import": "container import", "image save": "image export",
        "image push": "stack push",
        "app install": "addons create, addons add",
        "app search": "addons",
        "route ls": "certs",
        "route logs": "proxy logs",
        "proxy inspect": "proxy details, proxy status",
        "proxy update --accept-terms": "certs auto, proxy boot",
        "backup run": "backup create, backup now, backup capture, stack backup, volume backup",
        "backup ls": "backup status",
        "backup restore": "restore, stack restore, volume restore",
        "task ls --node NODE": "node ps",
        "node pause": "cordon, taint",
        "node activate": "uncordon, node unpause, node undrain, node resume",
        "node update NODE --label-add KEY=VALUE": "label node, label nodes, node label",
        "cluster create": "setup, server bootstrap",
        "cluster upgrade": "upgrade, node upgrade",
        "manager token worker": "swarm join-token, join-token",
        "status": "cluster-info, get all",
        "timeline": "audit, get events, stack events",
        "system prune": "prune, network prune, builder prune",
        "context use": "config use-context",
        "context ls": "whoami, auth whoami, config get-contexts, config current-context, config view",
        "user login": "auth login",
        "user logout": "auth logout",
        "user add": "access add, members add, user create",
        "user rm": "access remove, members remove",
        "user ls": "access, members",
        "catalog deregister": "catalog unregister",
        "git configure": "git remote",
    ]

    /// Our nouns for those of other programs, in the singular.
    private static let nouns: [String: String] = [
        "compose": "stack", "app": "stack", "accessory": "stack", "namespace": "stack", "ns": "stack", "pod": "task",
        "po": "task", "deployment": "service", "deploy": "service", "svc": "service", "statefulset": "service",
        "daemonset": "service", "configmap": "config", "cm": "config", "cronjob": "job", "ingress": "route",
        "domain": "route",
        "pv": "volume", "pvc": "volume", "server": "node", "swarm": "manager", "registry": "image", "buildx": "image",
    ]

    /// Our options for those of other programs.
    static let options: [String: String] = [
        "--dry-run": "--plan", "--plan": "--dry-run", "--remove-orphans": "--prune", "--pull": "--resolve-image",
        "-o": "--format", "--output": "--format", "--json": "--format", "-A": "--cluster", "--all": "--cluster",
        "--memory": "--limit-memory", "-m": "--limit-memory", "--cpus": "--limit-cpu", "--port": "--publish",
        "--add-host": "--host-entry", "--domain": "--route", "--lines": "--tail", "--to-revision": "--to",
    ]

    /// The command lines for words that are no command, without `clusterctl`.
    static func lines(for typed: [String]) -> [String] {
        // Heroku writes `config:set`, and kubectl `deployment/web`.
        var words = typed.flatMap { $0.split(byte: ":") }.map { String($0.cut(byte: "/").before) }
        if words.first == "docker" { words.removeFirst() }
        // Compose has options with values before its verb.
        while words.count > 2, words[0] == "compose", words[1].hasPrefix("-") {
            words.removeSubrange(1...(words[1].contains(byte: "=") ? 1 : 2))
        }
        if words.starts(with: ["pg", "backups"]) { words.removeFirst() }
        guard let first = words.first else { return [] }
        let second = words.dropFirst().first { !$0.hasPrefix("-") }
        guard second != nil || CommandTree.verbs(of: first).isEmpty else { return [] }
        let verb = second.map { CommandAliases.verbs[$0] ?? $0 } ?? "ls"
        var paths = [second.map { [first, $0] } ?? [first], [noun(first), verb]]
        if let second { paths.append([noun(second), first == "get" ? "ls" : CommandAliases.verbs[first] ?? first]) }
        let found = paths.lazy.map { path in listed(path) ?? CommandTree.command(path).map { [usage($0.syntax)] } }
        if let lines = found.compactMap({ $0 }).first { return lines }
        if !CommandTree.verbs(of: noun(first)).isEmpty {
            // These commands have no noun here. `unlock` is left out for `kv`, where it would mean another lock.
            return first == "kv" ? [] : CommandTree.syntaxes.filter { $0.path == [verb] }.map(usage)
        }
        return listed([first]) ?? CommandTree.syntaxes.filter { $0.path.last == first }.map(usage)
    }

    /// The lines that the table has for exactly these words; `nil` if it has none.
    static func listed(_ words: [String]) -> [String]? {
        let guess = ", \(words.joined(separator: " ")),"
        let lines = table.filter { ", \($0.value),".contains(guess) }.map { row in
            CommandTree.syntaxes.first { $0.path.joined(separator: " ") == row.key }.map(usage) ?? row.key
        }
        return lines.isEmpty ? nil : lines
    }

    static func quoted(_ lines: [String]) -> String { lines.map { "'clusterctl \($0)'" }.joined(separator: " or ") }

    /// The command or option that `word` is a typing mistake for.
    ///
    /// Opposites differ in their first letters, as `uninstall` and `install` or `--attach` and `--detach` do. So a candidate
    /// with another first letter counts only if it is one edit away from a word of four letters or more.
    static func nearest(to word: String, among candidates: [String]) -> String? {
        let letters = word.drop { $0 == "-" }
        let similar = candidates.filter {
            $0.first { $0 != "-" } == letters.first || letters.count > 3 && Suggestion.distance(word, $0) == 1
        }
        return CommandAliases.verbs[word] == nil ? Suggestion.nearest(to: word, among: similar) : nil
    }

    private static func noun(_ word: String) -> String {
        let singular = word.hasSuffix("s") ? String(word.dropLast()) : word
        return nouns[word] ?? nouns[singular] ?? singular
    }

    private static func usage(_ syntax: Syntax) -> String {
        HelpText.usage(syntax).replacing("clusterctl ", with: "").replacing(" [OPTIONS]", with: "")
            .replacing(" [-- COMMAND ARG...]", with: "")
    }
}
