public import Platform

/// One unit of a service's work, for one slot or one node (Engine API `Task`); named so as not to shadow Swift's `Task`.
///
/// Copies share their members until one of them is changed. A manager passes up to a hundred thousand tasks around.
public struct ClusterTask: ClusterObject {
    public static let table = "task"

    @usableFromInline var storage: Storage

    @inlinable public var id: String {
        get { storage.fields.id }
        set { ownStorage().fields.id = newValue }
    }
    @inlinable public var version: ObjectVersion {
        get { storage.fields.version }
        set { ownStorage().fields.version = newValue }
    }
    @inlinable public var createdAt: Timestamp {
        get { storage.fields.createdAt }
        set { ownStorage().fields.createdAt = newValue }
    }
    @inlinable public var updatedAt: Timestamp {
        get { storage.fields.updatedAt }
        set { ownStorage().fields.updatedAt = newValue }
    }
    @inlinable public var labels: [String: String]? {
        get { storage.fields.labels }
        set { ownStorage().fields.labels = newValue }
    }
    /// The `LogOwner.labels` of its service, if these have changed since the task was created.
    @inlinable public var serviceLabels: [String: String]? {
        get { storage.fields.serviceLabels }
        set { ownStorage().fields.serviceLabels = newValue }
    }
    /// Most tasks of a service have the same.
    @inlinable public var spec: TaskSpec {
        get { storage.fields.spec.wrappedValue }
        set { sharedSpec = Shared(wrappedValue: newValue) }
    }
    /// The specification in the form that tasks share.
    @inlinable public var sharedSpec: Shared<TaskSpec> {
        get { storage.fields.spec }
        set { ownStorage().fields.spec = newValue }
    }
    @inlinable public var serviceID: String {
        get { storage.fields.serviceID }
        set { ownStorage().fields.serviceID = newValue }
    }
    /// Copied at creation: an agent names the container after it, and its labels say it. Of a container that no service has, its own name.
    @inlinable public var serviceName: String {
        get { storage.fields.serviceName }
        set { ownStorage().fields.serviceName = newValue }
    }
    /// From 1, in replicated services; nil in global ones.
    @inlinable public var slot: Int? {
        get { storage.fields.slot }
        set { ownStorage().fields.slot = newValue }
    }
    /// The slots that its service had when it was created, sorted. See `SlotNames`. An extra field.
    @inlinable public var slots: [Int]? {
        get { storage.fields.slots }
        set { ownStorage().fields.slots = newValue }
    }
    @inlinable public var nodeID: String? {
        get { storage.fields.nodeID }
        set { ownStorage().fields.nodeID = newValue }
    }
    @inlinable public var status: TaskStatus {
        get { storage.fields.status }
        set { ownStorage().fields.status = newValue }
    }
    @inlinable public var desiredState: TaskState {
        get { storage.fields.desiredState }
        set { ownStorage().fields.desiredState = newValue }
    }
    @inlinable public var networksAttachments: [NetworkAttachment]? {
        get { storage.fields.networksAttachments }
        set { ownStorage().fields.networksAttachments = newValue }
    }
    /// The service's published ports in host mode and ingress mode as allocated when the task was made.
    @inlinable public var ports: [PortConfig]? {
        get { storage.fields.ports }
        set { ownStorage().fields.ports = newValue }
    }
    /// The service's `specVersion` it was made from.
    @inlinable public var specVersion: ObjectVersion? {
        get { storage.fields.specVersion }
        set { ownStorage().fields.specVersion = newValue }
    }
    /// The run of a job that it belongs to; nil in other services.
    @inlinable public var jobIteration: ObjectVersion? {
        get { storage.fields.jobIteration }
        set { ownStorage().fields.jobIteration = newValue }
    }
    /// Whether that run goes on beside the service's present one, in slots of its own; nil for no.
    @inlinable public var runsBeside: Bool? {
        get { storage.fields.runsBeside }
        set { ownStorage().fields.runsBeside = newValue }
    }
    /// The how manieth task of its slot in that run it is; nil for the first.
    @inlinable public var attempt: Int? {
        get { storage.fields.attempt }
        set { ownStorage().fields.attempt = newValue }
    }
    /// Not to be started before this instant (restart delay).
    @inlinable public var notBefore: Timestamp? {
        get { storage.fields.notBefore }
        set { ownStorage().fields.notBefore = newValue }
    }
    /// When tasks of this slot and spec were replaced because they had ended, oldest first, as far as the restart
    /// policy's attempts count them.
    @inlinable public var restartedAt: [Timestamp]? {
        get { storage.fields.restartedAt }
        set { ownStorage().fields.restartedAt = newValue }
    }
    /// How many tasks of this slot before it ended soon after their start, one after the other. An extra field.
    @inlinable public var quickEnds: Int? {
        get { storage.fields.quickEnds }
        set { ownStorage().fields.quickEnds = newValue }
    }
    /// Resources of its node that the task was given: certain GPUs, for example.
    @inlinable public var genericResources: [GenericResource]? {
        get { storage.fields.genericResources }
        set { ownStorage().fields.genericResources = newValue }
    }
    /// Tasks of lower priority that stop so that this one gets its node. An extra field.
    @inlinable public var displaces: [String]? {
        get { storage.fields.displaces }
        set { ownStorage().fields.displaces = newValue }
    }
    /// The ID of the task that runs until this one has its image, and that stops before this one starts. An extra field.
    @inlinable public var replaces: String? {
        get { storage.fields.replaces }
        set { ownStorage().fields.replaces = newValue }
    }
    /// The ID of the task on another node whose place it takes. It is removed if that task may stay after all. An extra field.
    @inlinable public var movesFrom: String? {
        get { storage.fields.movesFrom }
        set { ownStorage().fields.movesFrom = newValue }
    }
    /// The volumes that keep it on its node: it has no other place to run. An extra field.
    @inlinable public var boundVolumes: [String]? {
        get { storage.fields.boundVolumes }
        set { ownStorage().fields.boundVolumes = newValue }
    }
    /// An extra field.
    @inlinable public var data: TaskData? {
        get { storage.fields.data }
        set { ownStorage().fields.data = newValue }
    }
    /// Copied from its service. An extra field.
    @inlinable public var volumeLimit: VolumeLimit? {
        get { storage.fields.volumeLimit }
        set { ownStorage().fields.volumeLimit = newValue }
    }
    /// Set on the tasks of a service that belongs to another one. An extra field.
    @inlinable public var mainTask: MainTask? {
        get { storage.fields.mainTask }
        set { ownStorage().fields.mainTask = newValue }
    }
    /// The IDs of the services whose tasks must run beside this one for it to get requests. An extra field.
    @inlinable public var neededMembers: [String]? {
        get { storage.fields.neededMembers }
        set { ownStorage().fields.neededMembers = newValue }
    }
    /// Set while its service has routes. An extra field.
    @inlinable public var routing: TaskRouting? {
        get { storage.fields.routing }
        set { ownStorage().fields.routing = newValue }
    }
    /// True if it was created for the waking of its stack. It waits for the ports of its predecessor. An extra field.
    @inlinable public var isForWaking: Bool? {
        get { storage.fields.isForWaking }
        set { ownStorage().fields.isForWaking = newValue }
    }
    /// The ports that were open before the sleep, if it replaces another task for waking. An extra field.
    @inlinable public var formerPorts: [UInt16]? {
        get { storage.fields.formerPorts }
        set { ownStorage().fields.formerPorts = newValue }
    }
    /// The nanoseconds for which failed health checks do not end it, unless it has been healthy. An extra field.
    @inlinable public var startLimit: Int64? {
        get { storage.fields.startLimit }
        set { ownStorage().fields.startLimit = newValue }
    }
    /// True if it gets no successor: it has completed the work of a one-time service, or has failed and was rolled back. An extra field.
    @inlinable public var isFinal: Bool? {
        get { storage.fields.isFinal }
        set { ownStorage().fields.isFinal = newValue }
    }
    /// Set once it has passed its leader check. An extra field.
    @inlinable public var leadership: TaskLeadership? {
        get { storage.fields.leadership }
        set { ownStorage().fields.leadership = newValue }
    }

    public var name: String? { nil }

    /// The `serviceID` of tasks that are the places of containers which no service has.
    public static let noService = ""

    /// `web.1.<task id>`, or `web.<node id>.<task id>` in a global service: what the container is called.
    public var containerName: String {
        if spec.attachment != nil { return serviceName }
        if let slot { return "\(serviceName).\(slot).\(id)" }
        return "\(serviceName).\(nodeID ?? "unassigned").\(id)"
    }

    public init(
        id: String, createdAt: Timestamp, spec: TaskSpec, serviceID: String, serviceName: String, slot: Int?,
        nodeID: String? = nil, desiredState: TaskState = .running, specVersion: ObjectVersion? = nil
    ) {
        storage = Storage(
            Fields(
                id: id, createdAt: createdAt, updatedAt: createdAt, spec: Shared(wrappedValue: spec),
                serviceID: serviceID,
                serviceName: serviceName, slot: slot, nodeID: nodeID,
                status: TaskStatus(timestamp: createdAt, state: .new, message: "created"), desiredState: desiredState,
                specVersion: specVersion))
    }
}

extension ClusterTask {
    /// Whether the task can take requests: it `runsAsDesired`, and does not fail its readiness check.
    public var isServing: Bool { runsAsDesired && status.failedReadiness == nil }

    /// Whether the task runs, is to go on running, and is not known to be unhealthy.
    public var runsAsDesired: Bool {
        status.state == .running && desiredState == .running && status.isUnhealthy != true
    }

    /// Whether the kernel killed it for lack of memory, at its own limit or at that of its node.
    public var ranOutOfMemory: Bool { status.state == .failed && status.reason == .outOfMemory }

    /// When the managers last learned that the kernel had killed it, or one of its processes, for lack of memory.
    public var lastMemoryKill: Timestamp? { ranOutOfMemory ? updatedAt : status.memoryKillsReportedAt }

    /// For a task with a `lastMemoryKill`: its own limit in bytes if that was the cause; nil if its node ran out of memory.
    public var exceededMemoryLimit: Int64? {
        status.wasNodeOutOfMemory == true ? nil : spec.resources?.limits?.memoryBytes.flatMap { $0 > 0 ? $0 : nil }
    }
}

/// A task's place on one network.
public struct NetworkAttachment: Codable, Sendable, Equatable {
    public var network: NetworkReference
    /// Addresses with prefix length: `10.0.1.3/24`.
    public var addresses: [String]
    public var aliases: [String]?

    public init(network: NetworkReference, addresses: [String], aliases: [String]? = nil) {
        self.network = network
        self.addresses = addresses
        self.aliases = aliases
    }

    enum CodingKeys: String, CodingKey {
        case network = "Network"
        case addresses = "Addresses"
        case aliases = "Aliases"
    }

    /// The network by id and name.
    public struct NetworkReference: Codable, Sendable, Equatable {
        public var id: String
        public var spec: Spec

        public init(id: String, name: String) {
            self.id = id
            self.spec = Spec(name: name)
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case spec = "Spec"
        }

        /// Members of the network's specification that an attachment repeats.
        public struct Spec: Codable, Sendable, Equatable {
            public var name: String

            enum CodingKeys: String, CodingKey { case name = "Name" }
        }
    }
}
