import Model
import Platform

/// The labels that say how the versions of a service follow each other.
package enum UpdateLabel {
    /// A number of tasks that get a new version first.
    static let canary = "martlet.update.canary"
    /// `rolling` or `blue-green`.
    package static let strategy = "martlet.update.strategy"
    /// How long the former tasks stay after a blue-green update.
    package static let keep = "martlet.update.keep"
    /// The percentage of answers from 500 up above which an update is taken back.
    package static let maxErrors = "martlet.update.max-errors"
    /// The path that new tasks with routes must answer, or `off`.
    package static let check = "martlet.update.check"

    static let defaultKeep: Duration = .seconds(600)
    static let longestKeep: Duration = .seconds(7 * 86_400)
}

extension ServiceSpec {
    /// How many tasks try a new version before the others get it; nil: none do.
    package var canaries: Int? { labels?[UpdateLabel.canary].flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil } }

    /// Whether all tasks of a new version start beside the former ones, and then get all requests at once.
    package var isBlueGreen: Bool { asksForBlueGreen && exclusiveVolume == nil }

    /// Whether its label asks for that.
    package var asksForBlueGreen: Bool { labels?[UpdateLabel.strategy] == "blue-green" }

    /// How long the former tasks stay after a blue-green update.
    var keepsFormerTasks: Duration {
        labels?[UpdateLabel.keep].flatMap(Quantity.nanoseconds).map { .nanoseconds($0) } ?? UpdateLabel.defaultKeep
    }

    /// The percentage of `UpdateLabel.maxErrors`; nil without a valid one.
    package var maxErrorShare: Double? {
        labels?[UpdateLabel.maxErrors].flatMap { Double($0.hasSuffix("%") ? $0.dropLast() : $0[...]) }
            .flatMap { (0..<100).contains($0) ? $0 : nil }
    }

    /// Whether a manager of an earlier version would update the service in another way than its labels say.
    package var hasStagedUpdates: Bool { canaries != nil || asksForBlueGreen }

    /// - Throws: `Refusal` that names the label.
    package func checkUpdateLabels() throws(Refusal) {
        for label in [VolumeLabel.allowsOverlap, BackupLabel.include, BackupLabel.pause] {
            if let text = labels?[label], Bool(text) == nil {
                throw Refusal(.invalid, "the label \(label) must be true or false, not '\(text.prefix(60))'")
            }
        }
        if let text = labels?[UpdateLabel.maxErrors], maxErrorShare == nil {
            throw Refusal(
                .invalid,
                "the label \(UpdateLabel.maxErrors) must be a percentage below 100, such as 5%, not '\(text.prefix(60))'"
            )
        }
        if let text = labels?[UpdateLabel.check], text != "off",
            !text.hasPrefix(bytes: "/") || text.utf8.count > 1_000 || !text.utf8.allSatisfy({ (33...126).contains($0) })
        {
            throw Refusal(
                .invalid,
                "the label \(UpdateLabel.check) must be a path such as /health, or off, not '\(text.prefix(60))'")
        }
        let given = [UpdateLabel.canary, UpdateLabel.strategy, UpdateLabel.keep].filter { labels?[$0] != nil }
        guard let first = given.first else { return }
        if isJob {
            throw Refusal(.invalid, "the label \(first) has no meaning for a job, whose tasks are not updated")
        }
        if let main = group?.service {
            throw Refusal(
                .invalid, "the label \(first) must be set at \(main.prefix(60)), whose tasks this service follows")
        }
        if let text = labels?[UpdateLabel.canary] {
            guard let number = Int(text), (0...Int(ServiceMode.replicaLimit)).contains(number) else {
                throw Refusal(
                    .invalid,
                    "the label \(UpdateLabel.canary) must be a number of tasks, such as 1, not '\(text.prefix(60))'")
            }
        }
        if let text = labels?[UpdateLabel.strategy], !["rolling", "blue-green"].contains(text) {
            throw Refusal(
                .invalid,
                "the label \(UpdateLabel.strategy) must be rolling or blue-green, not '\(text.prefix(60))'")
        }
        if let text = labels?[UpdateLabel.keep] {
            guard let time = Quantity.nanoseconds(text), .nanoseconds(time) <= UpdateLabel.longestKeep else {
                throw Refusal(
                    .invalid,
                    "the label \(UpdateLabel.keep) must be a duration of at most 7d, such as 10m, not '\(text.prefix(60))'"
                )
            }
        }
        guard asksForBlueGreen else { return }
        if canaries != nil {
            throw Refusal(
                .invalid, "the label \(UpdateLabel.canary) cannot be used with \(UpdateLabel.strategy)=blue-green")
        }
        if !hostPorts.isEmpty || isOnHostNetwork {
            throw Refusal(
                .invalid,
                "the label \(UpdateLabel.strategy)=blue-green cannot be used with ports in host mode or the network 'host': only one "
                    + "of two tasks on a node can have a port")
        }
    }
}

extension Service {
    /// How many tasks try the present version before the others get it; nil: none do, or they have.
    package var openCanaries: Int? { promotedVersion == specVersion ? nil : spec.canaries }

    /// Whether the present version reaches all replicas only when a user promotes it.
    var needsPromotion: Bool {
        openCanaries != nil && (updateStatus?.hasCanaryStage == true || updateStatus?.awaitsPromotion == true)
    }

    /// How many slots may have the present version now; nil: all. A service that is scaled down before the promotion keeps at least one
    /// replica of the former version.
    package var canaryLimit: Int? {
        guard needsPromotion, let canaries = openCanaries, let replicas = spec.replicas else { return openCanaries }
        return min(canaries, max(0, Int(clamping: replicas) - 1))
    }

    /// Whether tasks of the former version may be replaced by the same, because an update leaves them up for now.
    var isStaged: Bool {
        openCanaries != nil || serving?.until != nil || spec.isBlueGreen
    }
}
