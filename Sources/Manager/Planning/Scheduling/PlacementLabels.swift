package import Model
import Platform
import Scheduler

/// Placement rules in the labels of a service. Docker has no words for them.
package struct PlacementLabels: Equatable {
    package static let priority = "martlet.priority"
    static let with = "martlet.placement.with"
    static let apart = "martlet.placement.apart"
    package static let lostNode = "martlet.placement.lost-node"
    /// The label whose value `false` excludes a service from `rebalance` and from automatic moves.
    package static let rebalance = "martlet.placement.rebalance"
    private static let all = [priority, with, apart, lostNode]

    package static let defaultPriority = 50
    /// By how much a task's priority must be higher than that of one that it displaces.
    static let displacingDifference = 10
    /// The most services that one label names.
    private static let mostNames = 16

    /// Another service by its name: `db`, or `db:preferred`.
    struct Companion: Equatable {
        let name: String
        /// Whether tasks go elsewhere where there is no other place.
        let isPreference: Bool
    }

    /// A mistake in a label.
    package struct Mistake: Error, CustomStringConvertible {
        package let description: String
    }

    /// 0 to 100.
    private(set) var priority = Self.defaultPriority
    private(set) var with: [Companion] = []
    private(set) var apart: [Companion] = []
    /// Whether a task is replaced only once it has surely stopped, also where its node is down. Tasks with local volumes wait unless the
    /// label says `replace`.
    private(set) var waitsForLostNode = false

    /// Whether any of them is set.
    static func areIn(_ labels: [String: String]?) -> Bool {
        guard let labels, !labels.isEmpty else { return false }
        return all.contains { labels[$0] != nil }
    }

    /// - Throws: `Mistake` that names the label.
    package init(_ spec: ServiceSpec) throws(Mistake) {
        let labels = spec.labels ?? [:]
        if let text = labels[Self.priority] {
            guard let number = Int(text), (0...100).contains(number) else {
                throw Mistake(description: "the label \(Self.priority) must be 0 to 100, not '\(text.prefix(60))'")
            }
            priority = number
        }
        with = try Self.companions(labels[Self.with], Self.with)
        if with.contains(where: { $0.name == spec.name }) {
            throw Mistake(description: "the label \(Self.with) must name other services than '\(spec.name ?? "")'")
        }
        apart = try Self.companions(labels[Self.apart], Self.apart)
        if let text = labels[Self.rebalance], text != "true", text != "false" {
            throw Mistake(description: "the label \(Self.rebalance) must be true or false, not '\(text.prefix(60))'")
        }
        switch labels[Self.lostNode] {
        case nil, "replace": break
        case "wait": waitsForLostNode = true
        case let other?:
            throw Mistake(
                description: "the label \(Self.lostNode) must be replace or wait, not '\(other.prefix(60))'")
        }
    }

    private static func companions(_ text: String?, _ label: String) throws(Mistake) -> [Companion] {
        guard let text else { return [] }
        let items = text.split(byte: ",")
        guard !items.isEmpty, items.count <= mostNames else {
            throw Mistake(description: "the label \(label) must name 1 to \(mostNames) services")
        }
        var companions: [Companion] = []
        for item in items {
            let (name, word) = String(item).trimmed.cut(byte: ":")
            guard !name.isEmpty, word == nil || word == "preferred" else {
                throw Mistake(
                    description:
                        "the label \(label) must be names of services, each with ':preferred' after it if other "
                        + "nodes are acceptable: 'db,cache:preferred', not '\(text.prefix(60))'")
            }
            companions.append(Companion(name: String(name), isPreference: word != nil))
        }
        return companions
    }
}

extension ServiceSpec {
    /// Where the labels cannot be read, which the API refuses, they count for nothing.
    var waitsForLostNode: Bool {
        labels?[PlacementLabels.lostNode] == "wait"
    }
}
