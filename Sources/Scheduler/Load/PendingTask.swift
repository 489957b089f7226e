public import DockerAPI
public import Model

/// A task that needs a node.
public struct PendingTask: Sendable, Equatable {
    public var id: String
    public var serviceID: String
    public var reservation: Reservation
    public var placement: Placement?
    public var hostPorts: [HostPort]
    /// The only node it may go to (tasks of global services); nil: any.
    public var nodeID: String?
    public var image: String?
    public var companions: Companions
    /// What the node's host must have.
    public var abilities: Set<HostAbility> = []
    /// Whether it is on an encrypted network.
    public var isEncrypted = false
    /// The isolation of its container, and of the other members of its group.
    public var isolations: [IsolationDemand] = []
    /// Whether its data is on `nodeID`, so that it runs there although the node is paused or drained.
    public var isBoundToData = false
    /// Its need, with that of the members of its group.
    public var need = Need(nil, peak: nil)
    /// Whether it will keep data on the node that it gets.
    public var keepsData = false
    /// Where the earlier tasks of its slot have failed.
    public var failures = SlotFailures()

    public init(
        id: String, serviceID: String, reservation: Reservation = .none, placement: Placement? = nil,
        hostPorts: [HostPort] = [], nodeID: String? = nil, image: String? = nil,
        companions: Companions = .none
    ) {
        self.id = id
        self.serviceID = serviceID
        self.reservation = reservation
        self.placement = placement
        self.hostPorts = hostPorts
        self.nodeID = nodeID
        self.image = image
        self.companions = companions
    }

    public init(_ task: ClusterTask, companions: Companions = .none) {
        self.init(
            id: task.id, serviceID: task.serviceID, reservation: Reservation(task.spec.resources?.reservations),
            placement: task.spec.placement, hostPorts: HostPort.all(in: task.ports), nodeID: task.nodeID,
            image: task.spec.containerSpec?.image,
            companions: companions)
        let isolation = task.spec.isolationDemand
        if !isolation.isEmpty { isolations = [isolation] }
        if task.spec.containerSpec?.mounts?.contains(where: \.hasSnapshots) == true { abilities.insert(.btrfs) }
    }

    /// Limits the task to nodes of these platforms. If none of its present platforms is among them, it keeps those.
    public mutating func require(_ platforms: [NodeDescription.Platform]?) {
        guard let platforms, platforms != placement?.platforms else { return }
        var limited = placement ?? Placement()
        let present = limited.platforms ?? []
        let common = present.filter { NodeTraits(id: "", hostname: "", platform: $0).supports(platforms) }
        limited.platforms = present.isEmpty ? platforms : common.isEmpty ? present : common
        placement = limited
    }

    /// Whether both ask the same of a node, so that one look at the nodes serves both.
    func asksTheSame(as other: PendingTask) -> Bool {
        serviceID == other.serviceID && reservation == other.reservation && hostPorts == other.hostPorts
            && placement == other.placement && image == other.image
            && companions == other.companions
            && abilities == other.abilities && isEncrypted == other.isEncrypted && isolations == other.isolations
            && need == other.need && keepsData == other.keepsData
            && failures == other.failures
    }
}
