internal import Platform

extension TaskRecord {
    /// Writes the records of one command, snapshot or message. Only the first record with a text contains it; the others have its number.
    public struct Encoder: Sendable {
        /// The texts that were written. They are kept, so that no other text gets the address of one.
        private typealias Numbers = [ObjectIdentifier: (number: UInt32, text: any AnyObject & Sendable)]

        private var specs: Numbers = [:]
        private var outlines: Numbers = [:]
        /// The texts of the last task of each service, which mostly fit the next one.
        private var latest: [String: Texts] = [:]

        public init() {}

        /// The bytes of a stored record, with the very texts that it was read with.
        public mutating func encode(_ record: TaskRecord) -> [UInt8] {
            var writer = ByteWriter(reserving: 320)
            record.write(
                to: &writer, spec: Self.number(of: record.texts.spec, in: &specs),
                outline: Self.number(of: record.texts.outline, in: &outlines))
            return writer.bytes
        }

        /// The bytes of a new or changed task.
        public mutating func encode(_ task: ClusterTask) throws -> [UInt8] {
            encode(TaskRecord(task: task, texts: try texts(of: task), statusJSON: try StatusRecord(task.status).json))
        }

        private mutating func texts(of task: ClusterTask) throws -> Texts {
            let (spec, outline) = (task.sharedSpec, task.outline)
            if let own = task.storage.texts, own.spec.value == spec, own.outline.value == outline { return own }
            let last = latest[task.serviceID] ?? task.storage.texts
            let texts = Texts(
                spec: try Self.text(of: spec, like: last?.spec, TaskRecord.specs),
                outline: try Self.text(of: outline, like: last?.outline, TaskRecord.outlines))
            latest[task.serviceID] = texts
            return texts
        }

        private static func text<Value: Encodable & Equatable>(
            of value: Value, like known: SharedJSON<Value>?, _ pool: SharedJSON<Value>.Pool
        ) throws -> SharedJSON<Value> {
            if let known, known.value == value { return known }
            return try pool.shared(JSON.encode(value))
        }

        /// Nil for a new text, which gets the next number.
        private static func number(of text: any AnyObject & Sendable, in numbers: inout Numbers) -> UInt32? {
            if let known = numbers[ObjectIdentifier(text)] { return known.number }
            numbers[ObjectIdentifier(text)] = (UInt32(numbers.count + 1), text)
            return nil
        }
    }
}

extension ClusterTask {
    private static let noSpec = Shared(wrappedValue: TaskSpec(containerSpec: nil))

    /// The task without its specification, and without the values that a record has in binary form.
    fileprivate var outline: ClusterTask {
        var task = self
        (task.id, task.version, task.createdAt, task.updatedAt) = ("", ObjectVersion(), .zero, .zero)
        (task.sharedSpec, task.slot, task.nodeID) = (Self.noSpec, nil, nil)
        (task.desiredState, task.status) = (.new, TaskStatus(timestamp: .zero, state: .new))
        for place in (networksAttachments ?? []).indices { task.networksAttachments?[place].addresses = [] }
        return task
    }
}
