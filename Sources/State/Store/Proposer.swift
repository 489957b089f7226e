/// Has commands replicated: by consensus, or by the store itself if there is only one member.
public protocol Proposer: Sendable {
    /// Takes the result of a proposal. It is called once, on any thread, and must be quick.
    typealias Completion = @Sendable (Result<[UInt8], any Error>) -> Void

    /// Returns the bytes that `Store.apply` returned for the command, once it is committed and applied there.
    ///
    /// Throws when it is not known to be committed: no leader, overloaded, timed out.
    func propose(_ command: [UInt8]) async throws -> [UInt8]

    /// Proposes without a task. Returns false, and does nothing, if the caller has to use `propose`.
    func tryPropose(_ command: [UInt8], completion: @escaping Completion) -> Bool
}

extension Proposer {
    /// False: the caller has to use `propose`.
    public func tryPropose(_ command: [UInt8], completion: @escaping Completion) -> Bool { false }
}
