import Platform
import Synchronization

/// Mirrors that kept a pull waiting in vain. For a while, all pulls of this node ask the registry first.
final class SilentMirrors: Sendable {
    private enum Limits {
        /// A failure that takes less holds nobody up.
        static let patience: Duration = .seconds(5)
        static let rest: Duration = .seconds(300)
    }

    private let time: any TimeSource
    /// When each is asked again, by the name of its endpoint.
    private let ends = Mutex<[String: Duration]>([:])

    init(time: any TimeSource) { self.time = time }

    func contains(_ mirror: RegistryEndpoint) -> Bool {
        let now = time.monotonic
        return ends.withLock { $0[mirror.name].map { now < $0 } ?? false }
    }

    /// Notes that a request to a mirror failed which began at that time.
    func note(_ error: ImageError, of mirror: RegistryEndpoint, since start: Duration) {
        let now = time.monotonic
        guard error.isOfTheMoment, now - start >= Limits.patience else { return }
        ends.withLock { $0[mirror.name] = now + Limits.rest }
    }

    /// Has a mirror that answers be asked first again: this node may reach nothing else, and would wait for the registry each time.
    func forget(_ mirror: RegistryEndpoint) { ends.withLock { $0[mirror.name] = nil } }

    var now: Duration { time.monotonic }
}

extension ImageError {
    /// Whether another server may have what this one could not give.
    var isOfTheMoment: Bool { code == .unavailable || code == .interrupted }
}
