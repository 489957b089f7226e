import Platform

/// A task as a caller of the Consul HTTP API. Its node and the leader each derive it from their own record of the task.
public struct TaskCaller: Codable, Sendable, Hashable {
    public let taskID: String
    public let serviceID: String
    public let serviceName: String
    public let nodeID: String
    public let owner: KeyOwner
    /// Its networks in their order, without the ingress network and the proxy's.
    public let networks: [NetworkAddress]
    /// Write access to the owner's keys, and what its labels grant.
    public let policy: AccessPolicy
    public let limits: DiscoveryLimits

    /// Nil for a task without the label, or without a node.
    public init?(_ task: ClusterTask) {
        guard task.spec.usesDiscovery, let nodeID = task.nodeID,
            let owner = KeyOwner(stack: task.labels?[StackLabel.name], service: task.serviceName)
        else { return nil }
        taskID = task.id
        serviceID = task.serviceID
        serviceName = task.serviceName
        self.nodeID = nodeID
        self.owner = owner
        limits = DiscoveryLimits(labels: task.spec.containerSpec?.labels)
        networks = task.networkAddresses
        let own = AccessPolicy.Rule(kind: .key, access: .write, prefix: owner.prefix)
        policy = AccessPolicy(rules: [own] + DiscoveryLabel.rules(in: task.spec.containerSpec?.labels))
    }

    /// Nil unless the task is on that node and has not exited.
    public init?(_ task: ClusterTask, forwardedBy node: Node) {
        guard task.nodeID == node.id, !task.status.state.isTerminal else { return nil }
        self.init(task)
    }
}
