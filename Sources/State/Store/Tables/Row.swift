public import Model

/// A row of any table. Rows never change: a write puts a new one in place.
public protocol AnyRow: AnyObject, Sendable {
    var id: String { get }
    /// The revision of the last change.
    var version: UInt64 { get }
    /// The object as it came in the command: JSON with sorted keys, its `Version` not yet set.
    var encoded: [UInt8] { get }
    /// `RowHash.of` the row as it was made.
    var hash: UInt64 { get }
    /// The object as table code sees it, for callers that do not know its type.
    var anyObject: any ClusterObject { get }
}

/// A row of one table.
public final class Row<Object: ClusterObject>: AnyRow {
    private enum Text {
        case whole([UInt8])
        /// With the version that the text names.
        case patterned(any RowPattern<Object>, ObjectVersion)
    }

    public let object: Object
    public let hash: UInt64
    private let text: Text

    /// Stamps the object with the revision.
    public convenience init(_ object: Object, version: UInt64, encoded: [UInt8]) {
        self.init(object, version: version, encoded: encoded, pattern: nil)
    }

    /// - Parameter pattern: writes the same bytes for the object, so that the row need not keep them.
    init(_ object: consuming Object, version: UInt64, encoded: [UInt8], pattern: (any RowPattern<Object>)?) {
        let written = object.version
        hash = RowHash.of(encoded, id: object.id, version: version, in: Object.table)
        text = pattern.map { .patterned($0, written) } ?? .whole(encoded)
        if written.index != version { object.version = ObjectVersion(index: version) }
        self.object = object
    }

    public var id: String { object.id }
    public var version: UInt64 { object.version.index }
    public var encoded: [UInt8] {
        switch text {
        case .whole(let bytes): bytes
        case .patterned(let pattern, let version): pattern.text(of: object, version: version)
        }
    }
    public var anyObject: any ClusterObject { object }

    /// Nil where the row keeps its bytes.
    var pattern: (text: any RowPattern<Object>, version: ObjectVersion)? {
        if case .patterned(let pattern, let version) = text { return (pattern, version) }
        return nil
    }
}

/// The text that many rows have in common, with gaps for the values of each object.
protocol RowPattern<Object>: AnyObject, Sendable {
    associatedtype Object

    /// - Parameter version: the one that the text names. That of the object is the revision that wrote it.
    func text(of object: Object, version: ObjectVersion) -> [UInt8]
}
