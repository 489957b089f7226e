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
    /// Whether a node of the first release would leave out something that the task needs.
    public var isBeyondFirstRelease: Bool
    public var companions: Companions
    /// Features that the node's agent must have.
    public var features: DispatchFeatures = []
    /// The lowest `DispatchLevel` of its node.
    public var dispatchLevel = 0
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
        isBeyondFirstRelease: Bool = false, companions: Companions = .none
    ) {
        self.id = id
        self.serviceID = serviceID
        self.reservation = reservation
        self.placement = placement
        self.hostPorts = hostPorts
        self.nodeID = nodeID
        self.image = image
        self.isBeyondFirstRelease = isBeyondFirstRelease
        self.companions = companions
    }

    public init(_ task: ClusterTask, companions: Companions = .none) {
        self.init(
            id: task.id, serviceID: task.serviceID, reservation: Reservation(task.spec.resources?.reservations),
            placement: task.spec.placement, hostPorts: HostPort.all(in: task.ports), nodeID: task.nodeID,
            image: task.spec.containerSpec?.image, isBeyondFirstRelease: task.spec.isBeyondFirstRelease,
            companions: companions)
        let isolation = task.spec.isolationDemand
        if !isolation.isEmpty { isolations = [isolation] }
        if task.mainTask != nil { features.insert(.groups) }
        if task.spec.mountsVolumeParts { features.insert(.volumeParts) }
        if task.spec.containerSpec?.mounts?.contains(where: \.hasSnapshots) == true {
            features.formUnion([.volumeOrders, .btrfs])
        }
        if !task.spec.mountedImages.isEmpty { features.insert(.imageMounts) }
        dispatchLevel = task.spec.dispatchLevel
        if task.spec.hasNoNetwork { features.insert(.noNetwork) }
        if task.spec.hasSecretVariables { dispatchLevel = max(dispatchLevel, DispatchLevel.secretVariables) }
        if task.spec.identityAudience != nil { dispatchLevel = max(dispatchLevel, DispatchLevel.identities) }
        if task.spec.usesDiscovery { dispatchLevel = max(dispatchLevel, DispatchLevel.taskDiscovery) }
        if task.spec.requestsDevices { features.insert(.devices) }
        if task.spec.checks != nil { dispatchLevel = max(dispatchLevel, DispatchLevel.taskChecks) }
        if let limit = task.volumeLimit { features.formUnion(limit.features(for: task.spec)) }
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
            && isBeyondFirstRelease == other.isBeyondFirstRelease && companions == other.companions
            && features == other.features && isEncrypted == other.isEncrypted && isolations == other.isolations
            && dispatchLevel == other.dispatchLevel && need == other.need && keepsData == other.keepsData
            && failures == other.failures
    }
}
