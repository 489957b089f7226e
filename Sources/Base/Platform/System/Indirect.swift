/// Keeps a large struct on the heap, with the semantics of a value. It is coded as the value alone.
///
/// Swift copies a struct field by field, and emits that code again for each type that contains it. Behind this wrapper a copy is one
/// reference count.
@propertyWrapper public indirect enum Indirect<Value> {
    case value(Value)

    public init(wrappedValue: Value) { self = .value(wrappedValue) }

    public var wrappedValue: Value {
        get {
            switch self {
            case .value(let value): value
            }
        }
        set { self = .value(newValue) }
    }
}

extension Indirect: Sendable where Value: Sendable {}
extension Indirect: Equatable where Value: Equatable {}

extension Indirect: Codable where Value: Codable {
    public init(from decoder: any Decoder) throws {
        self = .value(try decoder.singleValueContainer().decode(Value.self))
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(wrappedValue)
    }
}
