public import Model

/// One object's change; both sides are there when it was replaced.
public struct Change: Sendable {
    public let table: String
    public let id: String
    public let old: (any AnyRow)?
    public let new: (any AnyRow)?
    /// The caller of the API who made the change; nil for changes by the managers.
    public internal(set) var author: String?

    /// The object before, if this is of its table and it was there.
    @inlinable public func before<Object: ClusterObject>(_ type: Object.Type) -> Object? { Self.object(of: old) }

    /// The object after, if this is of its table and it was not deleted.
    @inlinable public func after<Object: ClusterObject>(_ type: Object.Type) -> Object? { Self.object(of: new) }

    /// Comparing the class is much cheaper than a dynamic cast, and several observers read each change.
    @inlinable static func object<Object: ClusterObject>(of row: (any AnyRow)?) -> Object? {
        guard let row, ObjectIdentifier(type(of: row)) == ObjectIdentifier(Row<Object>.self) else { return nil }
        return unsafeDowncast(row, to: Row<Object>.self).object
    }
}
