import Model
import Platform

/// Options that say how one version of a service follows another.
enum UpdateArguments {
    static let options: [Syntax.Option] = [
        .value("update-parallelism", "N", "Number of tasks to update at once, 0 for all (default 1)"),
        .value("update-delay", "DURATION", "Delay between batches of an update"),
        .value(
            "update-order", "ORDER",
            "stop-first or start-first: whether the old task stops before the new one starts (default stop-first)"),
        .value(
            "update-failure-action", "ACTION",
            "What to do if an update fails: pause, continue or rollback (default pause)"),
        .value("update-monitor", "DURATION", "How long to watch an updated task for failures (default 5s)"),
        .value(
            "update-max-failure-ratio", "RATIO", "Share of tasks that may fail in an update, from 0 to 1 (default 0)"),
        .value(
            "update-strategy", "STRATEGY",
            "rolling, or blue-green: all at once, alongside the old tasks (default rolling)"
        ),
        .value("update-keep", "DURATION", "How long the old tasks stay after a blue-green update (default 10m)"),
        .value(
            "canary", "N",
            "Number of canary tasks that get a new version first, until 'service promote'; 0 for none (default 0)"),
        .value("rollback-parallelism", "N", "Number of tasks to roll back at once, 0 for all (default 1)"),
        .value("rollback-delay", "DURATION", "Delay between batches of a rollback"),
        .value("rollback-order", "ORDER", "stop-first or start-first, for a rollback (default stop-first)"),
        .value(
            "rollback-failure-action", "ACTION", "What to do if a rollback fails: pause or continue (default pause)"),
        .value("rollback-monitor", "DURATION", "How long to watch a task after a rollback (default 5s)"),
        .value("rollback-max-failure-ratio", "RATIO", "Share of tasks that may fail in a rollback (default 0)"),
    ]
    static let names = Set(options.map(\.name))

    private static let labels = [
        "canary": Label.canary.name, "update-strategy": Label.updateStrategy.name,
        "update-keep": Label.updateKeep.name,
    ]

    /// The settings that the command line names; nil if it names none.
    ///
    /// - Parameter kind: `update` or `rollback`.
    static func config(_ kind: String, _ arguments: Arguments) throws(UsageError) -> UpdateConfig? {
        let actions = kind == "update" ? ["pause", "continue", "rollback"] : ["pause", "continue"]
        let config = UpdateConfig(
            parallelism: try arguments.integer(kind + "-parallelism", in: 0...1_000_000).map { UInt64($0) },
            delay: try arguments.nanoseconds(kind + "-delay"),
            failureAction: try arguments.choice(kind + "-failure-action", of: actions),
            monitor: try arguments.nanoseconds(kind + "-monitor"),
            maxFailureRatio: try ratio(kind + "-max-failure-ratio", arguments),
            order: try arguments.choice(kind + "-order", of: ["stop-first", "start-first"]))
        guard config != UpdateConfig() else { return nil }
        // A config that says something else must say this too: 0 means all, and absent may be read as 0.
        var whole = config
        whole.parallelism = config.parallelism ?? 1
        return whole
    }

    /// Former settings with those that the command line names.
    static func edited(
        _ former: UpdateConfig?, _ kind: String, _ arguments: Arguments
    ) throws(UsageError) -> UpdateConfig? {
        guard let wanted = try config(kind, arguments) else { return former }
        var config = former ?? UpdateConfig()
        if arguments.flag(kind + "-parallelism") || config.parallelism == nil {
            config.parallelism = wanted.parallelism
        }
        config.delay = wanted.delay ?? config.delay
        config.failureAction = wanted.failureAction ?? config.failureAction
        config.monitor = wanted.monitor ?? config.monitor
        config.maxFailureRatio = wanted.maxFailureRatio ?? config.maxFailureRatio
        config.order = wanted.order ?? config.order
        return config
    }

    /// The labels of a service with what the command line says of them.
    static func labels(_ former: [String: String]?, _ arguments: Arguments) throws(UsageError) -> [String: String]? {
        _ = try arguments.integer("canary", in: 0...100_000)
        _ = try arguments.choice("update-strategy", of: ["rolling", "blue-green"])
        _ = try arguments.nanoseconds("update-keep")
        var result = former
        for (option, label) in labels {
            guard let value = arguments.value(option) else { continue }
            result = result ?? [:]
            result?[label] = ["0", "rolling"].contains(value) && option != "update-keep" ? nil : value
        }
        return result
    }

    private static func ratio(_ name: String, _ arguments: Arguments) throws(UsageError) -> Double? {
        guard let text = arguments.value(name) else { return nil }
        guard let ratio = Double(text), (0...1).contains(ratio) else {
            throw arguments.invalid(name, text, "a number from 0 to 1")
        }
        return ratio
    }
}
