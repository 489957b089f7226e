/// One element of `GET /cluster/volumes`.
public struct VolumeSummary: Codable, Sendable, Equatable {
    public var name: String
    public var driver: String
    public var nodeID: String
    /// The node's host name.
    public var node: String
    /// Bytes of its files; nil if they were not counted.
    public var size: Int64?
    /// `ok`, or what a user should know: `node down`, `missing`, `released`, `set aside`, `moving to host2`.
    public var status: String
    /// The slots that are bound to it, such as `db.1`.
    public var slots: [String]
    /// For people: those slots, global services and other containers. Slots of removed services are marked.
    public var users: [String]
    /// The labels that its node has reported; nil for none.
    public var labels: [String: String]?
    /// Its standby copies; nil for none.
    public var copies: [CopySummary]?
    /// What needs a person, as a sentence.
    public var warning: String?
    /// Nil outside of the list of volumes.
    public var usage: VolumeUsage?
    /// The places to which `volume replace --copy` takes its files, as the user has named them; nil for none.
    public var copyTargets: [String]?
    /// The choices of `volume replace` that have yet to be used. Nil if no task keeps data here.
    public var choices: [VolumeReplacement]?

    public init(_ record: ClusterVolume, status: String, users: [String]) {
        name = record.volume.name
        driver = record.volume.driver
        nodeID = record.nodeID
        node = record.hostname
        size = record.volume.size
        self.status = status
        self.users = users
        slots = record.slots
        labels = record.volume.labels
        let targets = (record.replacements ?? []).filter(\.copies).map(\.next)
        copyTargets = targets.isEmpty ? nil : targets
        choices = record.uses == nil ? nil : (record.replacements ?? []).filter { $0.usedAt == nil }
    }

    /// Whether a user has chosen to copy its files to an anonymous volume. Messages name that by its first 12 digits.
    public func isCopied(toAnonymous name: String) -> Bool {
        copyTargets?.contains { $0 == name || $0 == name.prefix(12) } == true
    }

    /// `node` lists the nodes that it is attached to.
    public init(_ volume: CSIVolume, status: String, users: [String]) {
        (name, driver, size, labels) = (volume.volumeName, volume.plugin, volume.info?.capacity, volume.labels)
        (nodeID, node) = ("", volume.claims.map(\.hostname).sorted().joined(separator: ", "))
        (self.status, self.users, slots) = (status, users, [])
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case driver = "Driver"
        case nodeID = "NodeID"
        case node = "Node"
        case size = "Size"
        case status = "Status"
        case users = "Users"
        case slots = "Slots"
        case labels = "Labels"
        case copies = "Copies"
        case warning = "Warning"
        case usage = "Usage"
        case copyTargets = "CopyTargets"
        case choices = "Choices"
    }
}

/// The body of `POST /cluster/volumes/bind` and `/cluster/volumes/release`.
public struct VolumeChoice: Codable, Sendable, Equatable {
    /// A slot such as `db.1`, or a service that has only one.
    public var task: String
    /// For `bind`: the node whose volumes the slot uses from now on.
    public var node: String?
    /// For `bind`: whether volumes that the node does not have are created empty.
    public var allowsEmpty: Bool?

    public init(task: String, node: String? = nil, allowsEmpty: Bool? = nil) {
        self.task = task
        self.node = node
        self.allowsEmpty = allowsEmpty
    }

    enum CodingKeys: String, CodingKey {
        case task = "Task"
        case node = "Node"
        case allowsEmpty = "AllowEmpty"
    }
}
