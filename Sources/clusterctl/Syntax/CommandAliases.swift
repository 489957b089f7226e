import Platform

/// Other names of commands, which take the same arguments. `CommandHints` has the guesses that need other arguments.
enum CommandAliases {
    static let verbs: [String: String] = [
        "delete": "rm", "remove": "rm", "list": "ls", "show": "inspect", "describe": "inspect",
    ]

    static let commands: [String: String] = [
        "ps": "container ls", "container ps": "container ls", "images": "image ls", "rmi": "image rm",
        "up": "deploy", "releases": "stack releases", "scale": "service scale",
        "kv set": "kv put", "job dispatch": "job run", "job logs": "service logs", "app uninstall": "stack rm",
        "stack up": "stack deploy", "stack down": "stack rm", "stack history": "stack releases",
        "stack versions": "stack releases", "service history": "service versions",
        "service releases": "service versions", "node cordon": "node pause", "node uncordon": "node activate",
    ]

    /// The verbs that mean the same with their noun and without it.
    static let optionalNouns: KeyValuePairs<String, [String]> = [
        "container": ["start", "stop", "kill", "rm", "pause", "unpause", "rename", "wait", "port"],
        "container": ["run", "exec", "attach", "cp", "top", "stats", "commit"],
        "image": ["pull", "push", "tag", "save", "load", "build"], "service": ["exec", "port-forward", "explain"],
        "task": ["exec"], "system": ["info", "events"], "cluster": ["init", "join", "status"],
    ]

    /// The command that these words may stand for; `nil` if they are no alias.
    static func command(for path: [String]) -> [String]? {
        if let command = commands[path.joined(separator: " ")] { return command.split(byte: " ").map(String.init) }
        for (noun, verbs) in optionalNouns {
            if path.count == 1, verbs.contains(path[0]) { return [noun, path[0]] }
            if path.count == 2, path[0] == noun, verbs.contains(path[1]) { return [path[1]] }
        }
        guard path.count == 2 else { return nil }
        // An installed application is a stack.
        if path[0] == "app" { return command(for: ["stack", path[1]]) ?? ["stack", path[1]] }
        return verbs[path[1]].map { [path[0], $0] }
    }
}
