internal import Synchronization

/// A value that never changes and that many texts repeat: `JSON` encodes it once.
public final class JSONMemo<Value: Encodable & Sendable>: Sendable {
    /// What it holds.
    public let value: Value
    private let text = Mutex<[UInt8]?>(nil)

    /// Holds the value; nothing is encoded yet.
    public init(_ value: Value) { self.value = value }

    /// Encodes the value, as it would encode itself.
    public func encode(to encoder: any Encoder) throws {
        guard let place = encoder as? JSONPlace else { return try value.encode(to: encoder) }
        place.put(place.output.append(encoded: try json()))
    }

    private func json() throws -> [UInt8] {
        if let known = text.withLock({ $0 }) { return known }
        let made = try JSON.encode(value)
        text.withLock { $0 = made }
        return made
    }
}
