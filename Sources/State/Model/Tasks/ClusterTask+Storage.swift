public import Platform

extension ClusterTask {
    // swift-format-ignore: AllPublicDeclarationsHaveDocumentation
    /// The members of a task, as they are coded. `ClusterTask` describes them.
    @usableFromInline struct Fields: Codable, Equatable, Sendable {
        public var id: String
        public var version = ObjectVersion()
        public var createdAt: Timestamp
        public var updatedAt: Timestamp
        public var labels: [String: String]?
        public var serviceLabels: [String: String]?
        public var spec: Shared<TaskSpec>
        public var serviceID: String
        public var serviceName: String
        public var slot: Int?
        public var slots: [Int]?
        public var nodeID: String?
        public var status: TaskStatus
        public var desiredState: TaskState
        public var networksAttachments: [NetworkAttachment]?
        public var ports: [PortConfig]?
        public var specVersion: ObjectVersion?
        public var jobIteration: ObjectVersion?
        public var runsBeside: Bool?
        public var attempt: Int?
        public var notBefore: Timestamp?
        public var restartedAt: [Timestamp]?
        public var quickEnds: Int?
        public var genericResources: [GenericResource]?
        public var displaces: [String]?
        public var replaces: String?
        public var movesFrom: String?
        public var boundVolumes: [String]?
        public var data: TaskData?
        public var volumeLimit: VolumeLimit?
        public var mainTask: MainTask?
        public var neededMembers: [String]?
        public var routing: TaskRouting?
        public var isForWaking: Bool?
        public var formerPorts: [UInt16]?
        public var startLimit: Int64?
        public var isFinal: Bool?
        public var leadership: TaskLeadership?

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case version = "Version"
            case createdAt = "CreatedAt"
            case updatedAt = "UpdatedAt"
            case labels = "Labels"
            case serviceLabels = "ServiceLabels"
            case spec = "Spec"
            case serviceID = "ServiceID"
            case serviceName = "ServiceName"
            case slot = "Slot"
            case slots = "Slots"
            case nodeID = "NodeID"
            case status = "Status"
            case desiredState = "DesiredState"
            case networksAttachments = "NetworksAttachments"
            case ports = "Ports"
            case specVersion = "SpecVersion"
            case jobIteration = "JobIteration"
            case runsBeside = "RunsBeside"
            case attempt = "Attempt"
            case notBefore = "NotBefore"
            case restartedAt = "RestartedAt"
            case quickEnds = "QuickEnds"
            case genericResources = "GenericResources"
            case displaces = "Displaces"
            case replaces = "Replaces"
            case movesFrom = "MovesFrom"
            case boundVolumes = "BoundVolumes"
            case data = "Data"
            case volumeLimit = "VolumeLimit"
            case mainTask = "MainTask"
            case neededMembers = "NeededMembers"
            case routing = "Routing"
            case isForWaking = "ForWaking"
            case formerPorts = "FormerPorts"
            case startLimit = "StartLimit"
            case isFinal = "Final"
            case leadership = "Leadership"
        }
    }

    /// The memory that the copies of a task share.
    ///
    /// `@unchecked`: it is changed only through `ownStorage`, by the one task that holds it.
    @usableFromInline final class Storage: @unchecked Sendable {
        // Each access reads or writes one member, and calls no other code meanwhile.
        @usableFromInline @exclusivity(unchecked) var fields: Fields
        /// The texts of the record that the task was read from. They spare the encoder its work if they still fit.
        @exclusivity(unchecked) var texts: TaskRecord.Texts?

        init(_ fields: Fields, texts: TaskRecord.Texts? = nil) { (self.fields, self.texts) = (fields, texts) }
    }

    /// Returns storage that no other task shares, and copies it first if one does.
    @usableFromInline mutating func ownStorage() -> Storage {
        if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.fields, texts: storage.texts) }
        return storage
    }

    public init(from decoder: any Decoder) throws { storage = Storage(try Fields(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try storage.fields.encode(to: encoder) }

    public static func == (left: ClusterTask, right: ClusterTask) -> Bool {
        left.storage === right.storage || left.storage.fields == right.storage.fields
    }
}

extension ClusterTask: CustomReflectable {
    /// The members, so that logs and failed tests show them.
    public var customMirror: Mirror { Mirror(reflecting: storage.fields) }
}
