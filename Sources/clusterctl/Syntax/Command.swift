/// One thing `clusterctl` does. Each has a file of its own, `Commands/<Noun>/<NounVerb>.swift`.
protocol Command: Sendable {
    static var syntax: Syntax { get }
    /// Whether its exit status is that of a program in a container.
    static var endsAsProgram: Bool { get }
    /// Whether it may add or remove a manager, or change how one is reached.
    static var changesManagers: Bool { get }
    /// Whether it also runs against a daemon that is too old for other commands, because users need it to prepare the upgrade.
    static var acceptsOldDaemon: Bool { get }

    /// - Throws: `UsageError`, `Failure`, or what the connection throws.
    static func run(_ arguments: Arguments, in session: Session) async throws
}

extension Command {
    static var endsAsProgram: Bool { false }
    static var changesManagers: Bool { false }
    static var acceptsOldDaemon: Bool { false }
}
