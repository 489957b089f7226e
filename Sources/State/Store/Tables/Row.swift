public import Model

/// A row of any table. Rows never change: a write puts a new one in place.
public protocol AnyRow: AnyObject, Sendable {
    var id: String { get }
    /// The revision of the last change.
    var version: UInt64 { get }
    /// The object as it came in the command: JSON with sorted keys, its `Version` not yet set, or a `TaskRecord` with its texts.
    var encoded: [UInt8] { get }
    /// Nil unless it is a task that came as a record.
    var taskRecord: TaskRecord? { get }
    /// `RowHash.of` the row as it was made.
    var hash: UInt64 { get }
    /// The object as table code sees it, for callers that do not know its type.
    var anyObject: any ClusterObject { get }
    /// True if a `Migration` has changed it since it was read, so that it has to be written again.
    var isConverted: Bool { get }

    /// The row with the same bytes and the converted object; nil if the steps change nothing.
    func converted(by steps: ArraySlice<Migration>) -> (any AnyRow)?
}

/// A row of one table.
public final class Row<Object: ClusterObject>: AnyRow {
    /// What the row keeps to give back its bytes.
    enum Form {
        case json([UInt8])
        case taskRecord(TaskRecord)

        var bytes: [UInt8] {
            switch self {
            case .json(let bytes): bytes
            case .taskRecord(let record): record.encoded
            }
        }
    }

    public let object: Object
    /// Copies of the members of `object`. Code that does not know its type would copy all of it to read them.
    public let id: String
    public let version: UInt64
    public let hash: UInt64
    public let isConverted: Bool
    let form: Form

    /// Stamps the object with the revision.
    public convenience init(_ object: Object, version: UInt64, encoded: [UInt8]) {
        self.init(object, version: version, form: .json(encoded))
    }

    init(_ object: consuming Object, version: UInt64, form: Form, isConverted: Bool = false) {
        id = object.id
        self.isConverted = isConverted
        self.version = version
        hash = RowHash.of(form.bytes, id: id, version: version, in: Object.table)
        self.form = form
        if object.version.index != version { object.version = ObjectVersion(index: version) }
        self.object = object
    }

    public var encoded: [UInt8] { form.bytes }
    public var anyObject: any ClusterObject { object }
    public var taskRecord: TaskRecord? { if case .taskRecord(let record) = form { record } else { nil } }

    /// See `AnyRow.converted(by:)`.
    public func converted(by steps: ArraySlice<Migration>) -> (any AnyRow)? {
        var next = object
        for step in steps { step.convert(&next) }
        let needsRecord = Object.self == ClusterTask.self && taskRecord == nil && steps.contains(.taskRecords)
        return needsRecord || next != object ? Row(next, version: version, form: form, isConverted: true) : nil
    }
}

/// The row of a task has the form of the command that wrote it last, so all managers have the same bytes.
extension Row<ClusterTask> {
    /// Reads a record or a JSON text.
    static func decode(_ bytes: [UInt8], version: UInt64, _ records: inout TaskRecord.Decoder) throws -> Row {
        guard bytes.first == TaskRecord.format else { return try TaskJSON.row(bytes, version: version) }
        return try row { try records.decode(bytes, version: version) }
    }

    /// The row after a change of the task's status or desired state. It is the same as after a write of the whole task.
    func advanced(by progress: [UInt8], version: UInt64) throws -> Row {
        switch form {
        case .taskRecord(let record): try Self.row { try record.advanced(by: progress, version: version) }
        case .json(let text): try TaskJSON.row(TaskJSON.advance(text, by: progress), version: version)
        }
    }

    private static func row(_ decode: () throws -> TaskRecord) throws -> Row {
        let record = try ObjectCoding.decoding(decode)
        return Row(record.task, version: record.task.version.index, form: .taskRecord(record))
    }
}
