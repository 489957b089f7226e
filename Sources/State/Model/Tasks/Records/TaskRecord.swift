internal import Platform

/// The binary form of a task: in the log, in snapshots, in the database and in messages to agents.
///
/// A record has the values in which the tasks of a service differ, and names two JSON texts that they share: the specification, and the
/// outline, which has all other members. A new member of `ClusterTask` is therefore part of the outline, and needs no new format.
/// docs/design/formats.md has the layout.
public struct TaskRecord: Sendable {
    /// The shared texts of a record.
    struct Texts: Sendable {
        let spec: SharedJSON<Shared<TaskSpec>>
        let outline: SharedJSON<ClusterTask>
    }

    /// The first byte of a record. No JSON text begins with it.
    public static let format: UInt8 = 1
    /// The specifications of all tasks in this process.
    public static let specs = SharedJSON<Shared<TaskSpec>>.Pool()
    static let outlines = SharedJSON<ClusterTask>.Pool()

    /// Its version is not part of the record.
    public let task: ClusterTask
    let texts: Texts
    /// See `StatusRecord.json`.
    let statusJSON: [UInt8]?

    /// The record with both of its texts.
    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: texts.spec.text.count + texts.outline.text.count + 320)
        write(to: &writer, spec: nil, outline: nil)
        return writer.bytes
    }

    /// The members that change while a task runs, for `advanced(by:version:)`; nil if other members have changed too.
    public func progress(to next: ClusterTask) throws -> [UInt8]? {
        var expected = task
        (expected.desiredState, expected.status) = (next.desiredState, next.status)
        (expected.updatedAt, expected.version) = (next.updatedAt, next.version)
        guard expected == next else { return nil }
        var writer = ByteWriter(reserving: 192)
        try TaskRecord(task: next, texts: texts, statusJSON: StatusRecord(next.status).json).writeProgress(to: &writer)
        return writer.bytes
    }

    /// The record after a change that `progress(to:)` has encoded.
    public func advanced(by progress: [UInt8], version: UInt64) throws -> TaskRecord {
        try TaskRecord(task, texts, version: version, progress: RecordReader(progress))
    }

    /// - Parameters:
    ///   - spec: the number of the text if the reader has it already, as is `outline`.
    func write(to writer: inout ByteWriter, spec: UInt32?, outline: UInt32?) {
        writer.integer(Self.format)
        writer.integer(spec ?? 0)
        if spec == nil { writer.data(texts.spec.text) }
        writer.integer(outline ?? 0)
        if outline == nil { writer.data(texts.outline.text) }
        writer.string(task.id)
        writer.time(task.createdAt)
        writer.optional(task.slot) { $0.integer(Int64($1)) }
        writer.optional(task.nodeID) { $0.string($1) }
        for attachment in task.networksAttachments ?? [] { writer.list(attachment.addresses) { $0.string($1) } }
        writeProgress(to: &writer)
    }

    private func writeProgress(to writer: inout ByteWriter) {
        writer.time(task.updatedAt)
        writer.string(task.desiredState.rawValue)
        StatusRecord(status: task.status, json: statusJSON).write(to: &writer)
    }
}

extension TaskRecord {
    /// Reads what follows the texts.
    fileprivate init(_ texts: Texts, version: UInt64, values reader: consuming RecordReader) throws {
        var task = texts.outline.value
        task.ownStorage().texts = texts
        task.sharedSpec = texts.spec.value
        task.id = try reader.string()
        task.createdAt = try reader.time()
        task.slot = try reader.optional { Int(try $0.integer(Int64.self)) }
        task.nodeID = try reader.optional { try $0.string() }
        task.networksAttachments = try task.networksAttachments?.map { attachment in
            var attachment = attachment
            attachment.addresses = try reader.list { try $0.string() }
            return attachment
        }
        try self.init(task, texts, version: version, progress: reader)
    }

    private init(
        _ task: consuming ClusterTask, _ texts: Texts, version: UInt64, progress reader: consuming RecordReader
    ) throws {
        task.version = ObjectVersion(index: version)
        task.updatedAt = try reader.time()
        task.desiredState = try reader.state()
        let status = try StatusRecord(from: &reader)
        try reader.expectEnd()
        task.status = status.status
        self.init(task: task, texts: texts, statusJSON: status.json)
    }

    /// Reads the records of one `TaskRecord.Encoder`, in their order.
    public struct Decoder {
        private var specs: [SharedJSON<Shared<TaskSpec>>] = []
        private var outlines: [SharedJSON<ClusterTask>] = []

        public init() {}

        /// - Throws: `MalformedRecord` or `DecodingError` if the bytes are no record.
        public mutating func decode(_ bytes: [UInt8], version: UInt64) throws -> TaskRecord {
            var reader = RecordReader(bytes)
            guard try reader.integer(UInt8.self) == format else { throw MalformedRecord.malformed("an unknown format") }
            let texts = Texts(
                spec: try Self.text(from: &reader, &specs, TaskRecord.specs),
                outline: try Self.text(from: &reader, &outlines, TaskRecord.outlines))
            return try TaskRecord(texts, version: version, values: reader)
        }

        private static func text<Value>(
            from reader: inout RecordReader, _ known: inout [SharedJSON<Value>], _ pool: SharedJSON<Value>.Pool
        ) throws -> SharedJSON<Value> {
            let number = Int(try reader.integer(UInt32.self))
            guard number <= known.count else { throw MalformedRecord.malformed("text \(number) of \(known.count)") }
            if number == 0 { known.append(try pool.shared(reader.data())) }
            return known[(number == 0 ? known.count : number) - 1]
        }
    }
}
