import Model
import Platform

/// The default of `Label.updateKeep`.
package enum UpdateLabel {
    static let defaultKeep: Duration = .seconds(600)
}

extension ServiceSpec {
    /// How many tasks try a new version before the others get it; nil: none do.
    package var canaries: Int? { labels?[Label.canary.name].flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil } }

    /// Whether all tasks of a new version start beside the former ones, and then get all requests at once.
    package var isBlueGreen: Bool { asksForBlueGreen && exclusiveVolume == nil }

    /// Whether its label asks for that.
    package var asksForBlueGreen: Bool { labels?[Label.updateStrategy.name] == "blue-green" }

    /// How long the former tasks stay after a blue-green update.
    var keepsFormerTasks: Duration {
        labels?[Label.updateKeep.name].flatMap(Quantity.nanoseconds).map { .nanoseconds($0) } ?? UpdateLabel.defaultKeep
    }

    /// The percentage of `Label.maxErrors`; nil without a valid one.
    package var maxErrorShare: Double? {
        labels?[Label.maxErrors.name].flatMap { Double($0.hasSuffix("%") ? $0.dropLast() : $0[...]) }
            .flatMap { (0..<100).contains($0) ? $0 : nil }
    }

    /// - Throws: `Refusal` that names the label.
    package func checkUpdateLabels() throws(Refusal) {
        if let text = labels?[Label.maxErrors.name], maxErrorShare == nil {
            throw Refusal(
                .invalid,
                "the label \(Label.maxErrors) must be a percentage below 100, such as 5%, not '\(text.prefix(60))'"
            )
        }
        let given = [Label.canary.name, Label.updateStrategy.name, Label.updateKeep.name].filter { labels?[$0] != nil }
        guard let first = given.first else { return }
        if isJob {
            throw Refusal(.invalid, "the label \(first) has no meaning for a job, whose tasks are not updated")
        }
        if let main = group?.service {
            throw Refusal(
                .invalid, "the label \(first) must be set at \(main.prefix(60)), whose tasks this service follows")
        }
        guard asksForBlueGreen else { return }
        if canaries != nil {
            throw Refusal(
                .invalid, "the label \(Label.canary) cannot be used with \(Label.updateStrategy)=blue-green")
        }
        if !hostPorts.isEmpty || isOnHostNetwork {
            throw Refusal(
                .invalid,
                "the label \(Label.updateStrategy)=blue-green cannot be used with ports in host mode or the network 'host': only one "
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
