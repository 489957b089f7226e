import Platform

/// Where new objects' ids come from; tests pass a seeded one.
public protocol IdentifierSource: Sendable {
    func next() -> String
}

/// Ids from the kernel's random numbers.
public struct RandomIdentifiers: IdentifierSource {
    public init() {}

    /// The host name of a task is the start of the digest of its ID. It needs a letter, because resolvers do not look up a number.
    public func next() -> String {
        while true {
            let id = Identifier.random()
            if Digest.sha256(Array(id.utf8)).prefix(6).contains(where: { $0 >> 4 > 9 || $0 & 15 > 9 }) { return id }
        }
    }
}
