public import Platform

/// The managers' decisions about the data of one task.
public struct TaskData: Codable, Sendable, Equatable {
    /// The command that loads a dump before the task counts as running. The leader removes it afterwards.
    public var load: String?
    /// The targets of the bind mounts whose source the node creates if it is missing.
    public var createdMounts: [String]?
    /// The volume or folder whose files the node copies into an empty mount before the start, by the mount's target.
    public var copies: [String: String]?
    /// The targets among `copies` for which the node rejects the task if the mount has other files.
    public var requiredCopies: [String]?
    /// True if the task's anonymous volumes pass to the next one, although its service belongs to no stack.
    public var keepsAnonymousVolumes: Bool?
    /// Users' decisions about the data on its node. The node reads them before a database starts in another directory.
    public var choices: [VolumeReplacement]?
    /// True if a database may start empty or on older files, because its rollback is automatic or restores the data.
    public var acceptsAnyData: Bool?
    /// For a database of a stack: the services that belong to the stack. It may be one of the others under a new name.
    public var stackServices: [String]?
    /// For a new database of a stack: where one that has left the stack has kept its data. Otherwise, a mount that it has changed.
    public var renamedData: ClusterVolume.Use?
    /// The name in its slot's `SlotHostname`.
    public var hostname: String?
    /// True if no task may start on the files of a `FirstStart` that has failed.
    public var guardsFirstStart: Bool?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case load = "Load"
        case createdMounts = "CreatedMounts"
        case copies = "Copies"
        case requiredCopies = "RequiredCopies"
        case keepsAnonymousVolumes = "KeepsAnonymousVolumes"
        case choices = "Choices"
        case acceptsAnyData = "AcceptsAnyData"
        case stackServices = "StackServices"
        case renamedData = "RenamedData"
        case hostname = "Hostname"
        case guardsFirstStart = "GuardsFirstStart"
    }
}

extension ClusterTask {
    /// Changes `data`, which is nil while it says nothing.
    public mutating func changeData(_ change: (inout TaskData) -> Void) {
        var changed = data ?? TaskData()
        change(&changed)
        data = changed == TaskData() ? nil : changed
    }

    /// Whether it may be the other task's database under a new name, because that service has left their stack.
    public func maySucceed(renamed other: ClusterTask) -> Bool {
        labels?[StackLabel.name] == other.labels?[StackLabel.name]
            && data?.stackServices?.contains(other.serviceName) == false
    }
}

/// The body of `POST /cluster/volumes/replace`.
public struct VolumeReplacement: Codable, Sendable, Equatable {
    /// The volume or folder that a service mounts, and the one that it is going to mount in its place.
    public var former: String
    public var next: String
    /// Whether the task takes the files along.
    public var copies: Bool
    /// When the task was created with which a database has begun to run on `next`. The choice then applies to no other database task.
    public var usedAt: Timestamp?

    public init(of former: String, by next: String, copies: Bool) {
        self.former = former
        self.next = next
        self.copies = copies
    }

    enum CodingKeys: String, CodingKey {
        case former = "Old"
        case next = "New"
        case copies = "Copy"
        case usedAt = "UsedAt"
    }
}
