package import Model
import Platform
import Scheduler

/// Placement rules in the labels of a service. Docker has no words for them.
package struct PlacementLabels: Equatable {
    private static let all = [Label.priority, .placeWith, .placeApart, .lostNode].map(\.name)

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

    /// Whether any of them is set.
    static func areIn(_ labels: [String: String]?) -> Bool {
        guard let labels, !labels.isEmpty else { return false }
        return all.contains { labels[$0] != nil }
    }

    /// - Throws: `Mistake` that names the label.
    package init(_ spec: ServiceSpec) throws(Mistake) {
        let labels = spec.labels ?? [:]
        priority = Label.priority.value(in: labels).flatMap { Int($0) } ?? Self.defaultPriority
        with = try Self.companions(labels[Label.placeWith.name], Label.placeWith.name)
        if with.contains(where: { $0.name == spec.name }) {
            throw Mistake(
                description: "the label \(Label.placeWith) must name other services than '\(spec.name ?? "")'")
        }
        apart = try Self.companions(labels[Label.placeApart.name], Label.placeApart.name)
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
    /// Whether a task is replaced only once it has surely stopped, even if its node is down. Tasks with local volumes also wait
    /// without the label, unless it says `replace`.
    var waitsForLostNode: Bool {
        labels?[Label.lostNode.name] == "wait"
    }
}
