/// A name that a dictionary takes for another one, although their bytes differ: composed and decomposed letters.
public struct LookalikeName: Error, Sendable, Hashable, CustomStringConvertible {
    public let name: String

    public init(_ name: String) { self.name = name }

    public var description: String {
        "'\(name.prefix(200))' is given twice: both look the same, but one has composed and the other decomposed letters"
    }
}

extension Dictionary where Key == String {
    /// Pairs as users write them. Of one name, the last value counts.
    ///
    /// - Throws: `LookalikeName` where one would replace the value of another name.
    public init(named pairs: some Sequence<(String, Value)>) throws(LookalikeName) {
        self = [:]
        for (name, value) in pairs {
            if let place = index(forKey: name), !self[place].key.hasSameBytes(as: name) { throw LookalikeName(name) }
            self[name] = value
        }
    }

    /// The value of the name with the same bytes.
    public subscript(bytes name: String) -> Value? {
        guard let place = index(forKey: name), self[place].key.hasSameBytes(as: name) else { return nil }
        return self[place].value
    }
}
