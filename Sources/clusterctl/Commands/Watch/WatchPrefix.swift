/// Runs a command when one of several keys changes.
enum WatchPrefix: WatchCommand {
    static let syntax = describing(
        "prefix", "a key that begins with PREFIX changes",
        positionals: [.init("PREFIX", "Key prefix. '' matches all keys")])

    static func query(_ arguments: Arguments) throws -> DiscoveryQuery { .keys(arguments.positionals[0]) }
}
