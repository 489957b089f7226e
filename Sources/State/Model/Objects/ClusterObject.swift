public import Platform

/// An object in the replicated tables, with an id, a version and the two instants the Engine API shows.
public protocol ClusterObject: Codable, Sendable, Equatable {
    /// The name of the table, as written to the log and to disk.
    static var table: String { get }

    var id: String { get }
    var version: ObjectVersion { get set }
    var createdAt: Timestamp { get set }
    var updatedAt: Timestamp { get set }

    /// The name users give it, unique within the table; nil for objects without one.
    var name: String? { get }
}

/// An object whose specification users write, while managers write the rest of it.
public protocol SpecifiedObject: ClusterObject {
    /// The version that the last change of the specification was made to: who saw a later one saw the present specification.
    /// Nil if that was not noted.
    var specBase: ObjectVersion? { get set }
}

extension SpecifiedObject {
    /// Whether the specification is the one that the object had at this version.
    public func hasSameSpec(asAt seen: UInt64) -> Bool {
        if seen == version.index { return true }
        guard let specBase else { return false }
        return specBase.index < seen && seen < version.index
    }
}
