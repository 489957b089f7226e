import APIClient
import Compose
import Model

/// What a release does to one service, network, secret or config.
struct PlannedObject: Codable, Sendable, Equatable {
    enum Action: String, Codable, Sendable {
        case create, update, remove
        /// A service that the files no longer have, in a release that does not prune.
        case keep
    }

    /// A setting that changes. The text has no values of variables.
    struct Difference: Codable, Sendable, Equatable {
        var path: String
        var text: String

        enum CodingKeys: String, CodingKey {
            case path = "Path"
            case text = "Text"
        }
    }

    var action: Action
    var kind: String
    var name: String
    var differences: [Difference]?
    /// The effects on a service's tasks.
    var steps: [ServicePlan.Step]?

    /// The objects in the order of the rollout.
    ///
    /// - Parameter tasks: by the names of the services.
    static func list(_ changes: StackChanges, prunes: Bool, tasks: [String: ServicePlan]) -> [PlannedObject] {
        var objects = changes.networks.map { Self(action: .create, kind: "network", name: $0.name) }
        objects += changes.files.map { Self(action: .create, kind: $0.kind.rawValue, name: $0.spec.name) }
        objects += changes.services.map { change in
            Self(
                action: change.existing == nil ? .create : .update, kind: "service", name: change.service.name,
                differences: change.differences.map { Difference(path: $0.path, text: $0.text) },
                steps: tasks[change.service.name]?.steps)
        }
        objects += changes.leftOver.map {
            Self(action: prunes ? .remove : .keep, kind: "service", name: $0.name ?? $0.id)
        }
        objects += changes.outdatedFiles.map { Self(action: .remove, kind: $0.kind.rawValue, name: $0.file.spec.name) }
        return objects
    }

    enum CodingKeys: String, CodingKey {
        case action = "Action"
        case kind = "Kind"
        case name = "Name"
        case differences = "Differences"
        case steps = "Steps"
    }
}
