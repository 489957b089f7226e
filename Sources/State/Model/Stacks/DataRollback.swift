/// How far a rollback has come with the data of its stack.
public struct DataRollback: Codable, Sendable, Equatable {
    /// The phases in their order.
    public enum Phase: String, Codable, Sendable {
        /// The nodes fetch the backups while the stack runs. No data has changed.
        case fetching
        /// The stack is stopped, and its data is replaced.
        case replacing
        /// The data is restored, and the release writes its services.
        case done
    }

    public var phase = Phase.fetching
    /// The IDs of the `VolumeOperation`s that it waits for.
    public var operationIDs: [String]
    /// The places whose snapshots are restored after those operations, one at a time.
    public var snapshots: [ReleaseData.Place]
    /// The IDs of the services that it has stopped.
    public var stoppedServiceIDs: [String] = []
    /// Whether places that were not saved stay as they are.
    public var isPartial = false

    public init(operationIDs: [String], snapshots: [ReleaseData.Place]) {
        self.operationIDs = operationIDs
        self.snapshots = snapshots
    }

    enum CodingKeys: String, CodingKey {
        case phase = "Phase"
        case operationIDs = "OperationIDs"
        case snapshots = "Snapshots"
        case stoppedServiceIDs = "StoppedServiceIDs"
        case isPartial = "Partial"
    }
}

extension StackRelease {
    /// The command that repeats a rollback with data.
    public var dataRollbackCommand: String {
        "clusterctl stack rollback \(stack) --to \(origin) --with-data"
            + (dataRollback?.isPartial == true ? " --partial" : "")
    }
}

extension [StackRelease] {
    /// The rollback that has failed while it replaced the stack's data, unless a release has worked since. Some places may then be from
    /// another time than others. For the releases of one stack, the oldest first.
    public var unfinishedDataRollback: StackRelease? {
        reversed().prefix { [.fetching, .replacing].contains($0.dataRollback?.phase) }
            .first { $0.state == .failed && $0.dataRollback?.phase == .replacing }
    }
}
