internal import Model
internal import Platform

/// What changes of a task while it runs. It is written alone, so that specification and addresses are not sent, logged and read again.
struct TaskProgress: Codable, Equatable {
    private(set) var desiredState: TaskState
    private(set) var status: TaskStatus
    private(set) var updatedAt: Timestamp
    /// The version that it builds on, as the text of a whole task has it.
    private(set) var version: ObjectVersion

    /// Nil where the task differs in more than that from what it was.
    init?(from former: ClusterTask, to task: ClusterTask) {
        (desiredState, status, updatedAt, version) = (task.desiredState, task.status, task.updatedAt, task.version)
        guard applied(to: former) == task else { return nil }
    }

    func applied(to task: ClusterTask) -> ClusterTask {
        var task = task
        (task.desiredState, task.status, task.updatedAt, task.version) = (desiredState, status, updatedAt, version)
        return task
    }

    /// As `ClusterTask` codes them.
    enum CodingKeys: String, CodingKey {
        case desiredState = "DesiredState"
        case status = "Status"
        case updatedAt = "UpdatedAt"
        case version = "Version"
    }

    /// The members as they begin in JSON, in its order.
    static let members = [CodingKeys.desiredState, .status, .updatedAt, .version].map {
        Array("\"\($0.rawValue)\":".utf8)
    }
}

extension TaskRows {
    /// Makes the row of a task that goes on: `progress` is a coded `TaskProgress`. The row is what it would be if the task had been
    /// written as a whole.
    static func advance(_ former: any AnyRow, by progress: [UInt8], version: UInt64) throws -> any AnyRow {
        let former = TableSchema.typed(former, ClusterTask.self)
        let decoded = { try ObjectCoding.decode(TaskProgress.self, from: progress).applied(to: former.object) }
        guard let pattern = former.pattern,
            let split = (pattern.text as? TaskPattern)?.split(of: former.object, version: pattern.version),
            let text = split.replacing(TaskProgress.members, from: progress)
        else { return try decode(ObjectCoding.encode(decoded()), version: version) }
        guard case (var task, let shared)? = text.common.templates.read(text) else {
            return row(try decoded(), text, version: version)
        }
        // The catalog and the indexes hold the former strings.
        (task.id, task.nodeID) = (former.object.id, former.object.nodeID)
        return Row(task, version: version, encoded: text.whole, pattern: shared)
    }
}

extension SplitText {
    /// The text with the values that `members` have in `other`, all in the order of both texts; nil where one of them is missing.
    fileprivate func replacing(_ members: [[UInt8]], from other: [UInt8]) -> SplitText? {
        var text: [UInt8] = []
        text.reserveCapacity(rest.count + other.count)
        var (place, otherPlace, shift) = (0, 0, 0)
        for member in members {
            guard let old = TaskRows.range(of: member, in: rest, from: place),
                let new = TaskRows.range(of: member, in: other, from: otherPlace)
            else { return nil }
            text += rest[place..<old.lowerBound]
            text += other[new]
            if old.lowerBound < position { shift += new.count - old.count }
            (place, otherPlace) = (old.upperBound, new.upperBound)
        }
        text += rest[place...]
        return SplitText(rest: text, position: position + shift, common: common)
    }
}
