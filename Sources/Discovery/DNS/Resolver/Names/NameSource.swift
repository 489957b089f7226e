/// A source of names: each replaces its own and leaves the others' alone.
enum NameSource: String, CaseIterable, Sendable {
    /// The cluster's networks, as the managers say.
    case tasks
    /// Networks of this node, with the containers that its users made.
    case containers

    /// Where a resolver that is started anew finds them, in the run directory.
    var fileName: String {
        switch self {
        case .tasks: "resolver-names.json"
        case .containers: "resolver-container-names.json"
        }
    }
}
