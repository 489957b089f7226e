/// Has commands replicated: by consensus, or by the store itself if there is only one member.
public protocol Proposer: Sendable {
    /// Returns the bytes that `Store.apply` returned for the command, once it is committed and applied there.
    ///
    /// Throws when it is not known to be committed: no leader, overloaded, timed out.
    func propose(_ command: [UInt8]) async throws -> [UInt8]

    /// Whether all who apply what is proposed know the kinds of the `CommandLevel`.
    func reaches(level: Int) -> Bool
}

extension Proposer {
    /// Nobody of an earlier version is there.
    public func reaches(level: Int) -> Bool { true }
}
