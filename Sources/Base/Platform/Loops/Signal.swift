/// Wakes one waiting loop; several wakes before it waits again are one.
public struct Signal: Sendable {
    private let stream: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation

    /// A signal that has not been woken yet.
    public init() {
        (stream, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    }

    /// Wakes the loop, or has its next wait return at once.
    @Sendable public func wake() { continuation.yield() }

    /// The wakes, for one loop at a time. They end for good when the waiting task is cancelled.
    public var wakes: AsyncStream<Void> { stream }
}
