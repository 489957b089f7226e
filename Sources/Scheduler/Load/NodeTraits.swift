public import Model
import Platform

/// Properties of a node for placement, apart from its load.
public struct NodeTraits: Sendable, Equatable {
    public var id: String
    public var hostname: String
    public var role: NodeRole
    public var platform: NodeDescription.Platform
    public var labels: [String: String]
    public var engineLabels: [String: String]
    /// Why it takes no new tasks: `drained`, `down`; nil if it does.
    public var unavailability: String?
    /// Whether it takes tasks that are bound to its volumes, although it may take no others.
    public var takesBoundTasks = false
    public var abilities: Set<HostAbility> = []
    /// Whether it can encrypt what containers send to other nodes.
    public var encrypts = false
    public var isolation = NodeIsolation.unreported
    /// Nil for the first site.
    public var site: String?
    /// The messages of its `NodeCondition`s.
    public var conditions: [String] = []

    public init(
        id: String, hostname: String, role: NodeRole = .worker,
        platform: NodeDescription.Platform = NodeDescription.Platform(architecture: nil, os: nil),
        labels: [String: String] = [:], engineLabels: [String: String] = [:], takesTasks: Bool = true
    ) {
        self.id = id
        self.hostname = hostname
        self.role = role
        self.platform = platform
        self.labels = labels
        self.engineLabels = engineLabels
        unavailability = takesTasks ? nil : "not available"
    }

    /// Ready, and neither paused nor drained.
    public var takesTasks: Bool { unavailability == nil }

    public init(_ node: Node) {
        self.init(
            id: node.id, hostname: node.description.hostname, role: node.spec.role,
            platform: node.description.platform, labels: node.spec.labels ?? [:],
            engineLabels: node.description.engine.labels ?? [:])
        unavailability = node.unavailability
        takesBoundTasks = node.status.state == .ready && node.keepsBoundTasks
        abilities = Set(node.abilities ?? [])
        encrypts = node.description.tunnelEnd != nil
        site = node.site
        conditions = node.conditions?.map(\.message) ?? []
        if let reported = node.description.isolation { isolation = reported }
    }

    /// Whether an image made for one of `platforms` runs here. No platforms, or a field not given, means any.
    public func supports(_ platforms: [NodeDescription.Platform]?) -> Bool {
        guard let platforms, !platforms.isEmpty else { return true }
        let architecture = Architecture.name(of: platform.architecture ?? "")
        let system = folded(platform.os ?? "")
        return platforms.contains { wanted in
            let wantedArchitecture = Architecture.name(of: wanted.architecture ?? "")
            let wantedSystem = folded(wanted.os ?? "")
            return (wantedArchitecture.isEmpty || wantedArchitecture == architecture)
                && (wantedSystem.isEmpty || wantedSystem == system)
        }
    }
}

extension Node {
    /// Why it takes no new tasks; nil if it does.
    fileprivate var unavailability: String? {
        switch status.state {
        case .down: return "down"
        case .unknown, .disconnected: return "has not contacted the leader"
        case .ready: break
        }
        if isShuttingDown == true { return "its host shuts down" }
        return switch spec.availability {
        case .active: nil
        case .pause: "paused"
        case .drain: "drained"
        }
    }
}
