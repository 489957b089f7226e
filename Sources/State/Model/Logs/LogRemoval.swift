public import Platform

/// The order to remove the kept logs of a stack. It is stored while there are nodes that have not carried it out.
public struct LogRemoval: ClusterObject {
    public static let table = "log-removals"
    /// The path of the node's route that takes it.
    public static let path = "/logs/remove"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt = Timestamp.zero
    public var updatedAt = Timestamp.zero
    public var stack: String
    /// The rights of whoever gave the order; nil for all rights.
    public var policy: AccessPolicy?
    /// The IDs of the nodes that have not carried it out.
    public var nodeIDs: [String]
    /// The IDs of the services that the stack has when a node gets the order. Their logs stay.
    public var keptServiceIDs: [String]?

    public var name: String? { nil }

    public init(id: String, stack: String, policy: AccessPolicy?, nodeIDs: [String]) {
        self.id = id
        self.stack = stack
        self.policy = policy
        self.nodeIDs = nodeIDs
    }

    /// Whether the lines of an owner are to be removed.
    public func covers(_ owner: LogOwner) -> Bool {
        // Requests have no labels if their service was removed while the node was off.
        let isNamedSo = owner.isOfRoutes && owner.labels.isEmpty && owner.service.hasPrefix(bytes: stack + "_")
        return (owner.stack == stack || isNamedSo) && keptServiceIDs?.contains(owner.serviceID) != true
            && policy?.allows(.write, .service, labels: owner.labels) != false
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case stack = "Stack"
        case policy = "Policy"
        case nodeIDs = "NodeIDs"
        case keptServiceIDs = "KeptServiceIDs"
    }
}
