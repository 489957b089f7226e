public import DockerAPI

/// The kinds of isolation that work on a node, and the reasons why others do not.
public struct NodeIsolation: Codable, Sendable, Equatable {
    /// The names of the OCI runtimes that work. The default is the first.
    public var runtimes: [String]
    /// The reasons why installed runtimes do not work, by name.
    public var refusedRuntimes: [String: String] = [:]
    /// Nil if user namespaces work.
    public var userNamespaceProblem: String?
    /// Whether containers get a user namespace unless an administrator opts out.
    public var requiresUserNamespace = false

    public init(runtimes: [String]) { self.runtimes = runtimes }

    /// What a node is assumed to have until it reports its isolation. It rejects a task whose runtime it lacks.
    public static var unreported: NodeIsolation {
        var node = NodeIsolation(runtimes: ["runc", "crun"])
        node.userNamespaceProblem = "the node has not reported its isolation yet"
        node.refusedRuntimes[Isolation.sandboxRuntime] = node.userNamespaceProblem
        return node
    }

    /// The reason why a container with this isolation cannot run on the node; nil if it can.
    public func lack(for demand: IsolationDemand) -> String? {
        let wanted = demand.isolation
        if let name = wanted.runtime,
            !runtimes.contains(where: { name == $0 || name.hasSuffix("/\($0)") || name == "io.containerd.\($0).v2" })
        {
            let advice =
                name.lowercased() == "gvisor"
                ? "its name is \(Isolation.sandboxRuntime)" : "install it and restart clusterd"
            return "no runtime \(name.prefix(80)) (\(refusedRuntimes[name] ?? advice))"
        }
        if wanted.mapsUsers, let userNamespaceProblem { return "no user namespaces (\(userNamespaceProblem))" }
        let defaults = Isolation(runtime: runtimes.first, userNamespace: requiresUserNamespace ? "auto" : nil)
        return demand.problem(defaults: defaults).map { "required isolation (\($0))" }
    }

    enum CodingKeys: String, CodingKey {
        case runtimes = "Runtimes"
        case refusedRuntimes = "RefusedRuntimes"
        case userNamespaceProblem = "UsernsProblem"
        case requiresUserNamespace = "RequiresUserns"
    }
}
