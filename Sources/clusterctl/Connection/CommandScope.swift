/// Whether a command means the same on every manager.
enum CommandScope: Sendable {
    /// Any manager can run it.
    case cluster
    /// It is about the connected node: its containers, images, volumes, keys or membership.
    case node

    /// The commands, and groups of commands, that are about the cluster. One that is not listed is never sent to another manager.
    static let clusterPaths: [[String]] =
        [
            "alert", "app", "capacity", "catalog", "cluster", "config", "dashboard", "data", "doctor", "explain", "job",
            "kv", "log", "node", "proxy", "rebalance", "route", "secret", "service", "stack", "staging", "status",
            "task",
            "template",
            "timeline", "token", "user", "watch", "deploy", "rollback", "env", "open",
        ].map { [$0] }
        + [
            "backup": ["configure", "drill", "get", "ls", "pin", "restore", "run", "undo", "unpin", "verify"],
            "git": ["configure", "deploy"],
            "manager": [
                "add", "autolock", "backup", "ca", "client-certificate", "ls", "rm", "token", "transfer", "unlock-key",
            ],
            "network": ["default", "denied", "explain", "ls", "policy"],
            "volume": ["bind", "clone", "detach", "move", "promote", "release", "replace", "snapshot"],
        ].flatMap { (noun: String, verbs: [String]) in verbs.map { [noun, $0] } }

    init(of arguments: Arguments) {
        let isListed = Self.clusterPaths.contains { arguments.path.starts(with: $0) } || arguments.flag("cluster")
        // With a name, these commands may mean a container of this node.
        let isOfStack =
            [["logs"], ["restart"], ["exec"]].contains(arguments.path)
            && (arguments.positionals.isEmpty || arguments.flag("stack"))
        // `self` would be another node.
        let namesSelf = (arguments.positionals + arguments.values("node")).contains("self")
        self = (isListed || isOfStack) && !namesSelf ? .cluster : .node
    }
}
