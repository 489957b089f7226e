public import Platform

/// The host name of the containers of a slot with data. RabbitMQ and other programs store their data under that name.
///
/// It outlives the service for as long as one of its volumes, or a backup of one, exists.
public struct SlotHostname: ClusterObject {
    public static let table = "slot-hostname"

    /// See `id(of:onHost:)`.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// See `ClusterTask.slotName`.
    public let slot: String
    /// 12 hexadecimal digits, like the short ID of a container.
    public var hostname: String
    /// The names of the volumes and the paths of the directories that its tasks write to; sorted.
    public var volumes: [String] = []
    /// A digest of the image's repository, the command and the slot's number. It stays the same when the service is renamed.
    public var program: String?

    public var name: String? { nil }

    public init(id: String, slot: String, hostname: String, at now: Timestamp) {
        (self.id, self.slot, self.hostname) = (id, slot, hostname)
        (createdAt, updatedAt) = (now, now)
    }

    /// `db.1`, or `agent.0@host2` for a global service. A node keeps its host name when it joins again, but not its ID.
    public static func id(of task: ClusterTask, onHost host: String) -> String {
        task.slot == nil ? "\(task.slotName)@\(host)" : task.slotName
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case slot = "Slot"
        case hostname = "Hostname"
        case volumes = "Volumes"
        case program = "Program"
    }
}

extension ClusterTask {
    /// The host name that its service or its slot gives it; nil if that is the short ID of its container.
    public var givenHostname: String? { spec.containerSpec?.hostname ?? data?.hostname }

    /// The name of its slot's `SlotHostname`, which stands for its container in the Engine API. The copy in a drill has the host name of
    /// the original, and must not be taken for it.
    public var containerAlias: String? { labels?[Label.copyOf.name] == nil ? data?.hostname : nil }
}
