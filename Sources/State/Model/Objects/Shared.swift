public import Platform

/// A value that many objects have in common and that is kept once: copies refer to it, and who changes it gets one of its own.
///
/// It is coded as the value alone.
@propertyWrapper public struct Shared<Value: Codable & Equatable & Sendable>: Codable, Equatable, Sendable {
    /// Where a decoder finds the value if that is known already: `Shared` of the same type. What is coded there is not looked at.
    public static var known: CodingUserInfoKey? { CodingUserInfoKey(rawValue: "martlet.shared") }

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

    public init(from decoder: any Decoder) throws {
        if let key = Self.known, let known = decoder.userInfo[key] as? Shared {
            self = known
        } else {
            self.init(wrappedValue: try Value(from: decoder))
        }
    }

    public func encode(to encoder: any Encoder) throws { try box.encode(to: encoder) }

    public static func == (left: Shared, right: Shared) -> Bool {
        left.box === right.box || left.box.value == right.box.value
    }
}
