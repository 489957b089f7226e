import Images
import Platform
import Synchronization

/// How much of an image has arrived, in words. Pure.
struct FetchProgress {
    private var arrived: [ContentDigest: Int64] = [:]

    /// Notes what an `ImagePull` says; `sizes` has the bytes of each layer, where they are known.
    mutating func take(_ event: PullEvent, sizes: [ContentDigest: Int64]) {
        guard case .layer(let digest, let state) = event else { return }
        switch state {
        case .waits: arrived[digest] = 0
        case .downloading(let done, _): arrived[digest] = done
        case .isHere, .downloaded, .unpacking, .finished: arrived[digest] = sizes[digest] ?? arrived[digest] ?? 0
        }
    }

    /// Megabytes received.
    var megabytes: Int64 { arrived.values.reduce(0, +) / 1_000_000 }

    func words(sizes: [ContentDigest: Int64]) -> String {
        let total = sizes.values.reduce(0, +)
        guard total > 0 else { return "fetching image" }
        let done = min(total, arrived.values.reduce(0, +))
        return done == total ? "unpacking image" : "fetching image, \(done * 100 / total) %"
    }
}

/// Reports the progress of a fetch at most every few seconds.
final class FetchReporter: Sendable {
    /// The least time between two reports, because the managers store each one.
    private static let pause: Duration = .seconds(3)

    private struct State {
        var progress = FetchProgress()
        var last: Duration?
    }

    private let time: any TimeSource
    private let tell: @Sendable (String) -> Void
    private let state = Mutex(State())

    init(time: any TimeSource, _ tell: @escaping @Sendable (String) -> Void) {
        self.time = time
        self.tell = tell
    }

    func take(_ event: PullEvent, sizes: [ContentDigest: Int64], _ words: (FetchProgress) -> String) {
        let text = state.withLock { state -> String? in
            state.progress.take(event, sizes: sizes)
            let now = time.monotonic
            if let last = state.last, now - last < Self.pause { return nil }
            state.last = now
            return words(state.progress)
        }
        if let text { tell(text) }
    }
}
