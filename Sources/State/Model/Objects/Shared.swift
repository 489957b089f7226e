public import Platform

/// A value that many objects have in common and that is kept once: copies refer to it, and who changes it gets one of its own.
///
/// It is coded as the value alone.
@propertyWrapper public struct Shared<Value: Codable & Equatable & Sendable>: Codable, Equatable, Sendable {
    @usableFromInline var box: JSONMemo<Value>

    public init(wrappedValue: Value) { box = JSONMemo(wrappedValue) }

    @inlinable public var wrappedValue: Value {
        get { box.value }
        set { box = JSONMemo(newValue) }
    }

    /// The value to give to other objects.
    public var projectedValue: Shared {
        get { self }
        set { self = newValue }
    }

    public init(from decoder: any Decoder) throws { self.init(wrappedValue: try Value(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try box.encode(to: encoder) }

    public static func == (left: Shared, right: Shared) -> Bool {
        left.box === right.box || left.box.value == right.box.value
    }
}
