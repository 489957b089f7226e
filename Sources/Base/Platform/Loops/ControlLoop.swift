/// Runs the rounds of a background loop: one at the start, then one after each wake or when the last round said that it is due.
///
/// A round reads the present state, so an extra one is harmless. A round that throws is repeated after a backoff. Between rounds the
/// loop takes no processor time.
public struct ControlLoop: Sendable {
    /// The least time from the end of a round to the next one. Wakes within it make one round.
    public struct Rest: Sendable {
        private let limits: ClosedRange<Duration>
        private let factor: Int

        /// The same rest after every round.
        public static func fixed(_ rest: Duration) -> Rest { Rest(limits: rest...rest, factor: 0) }

        /// A rest that is so many times as long as the round, which bounds the loop's share of a processor.
        public static func times(_ factor: Int, within limits: ClosedRange<Duration>) -> Rest {
            Rest(limits: limits, factor: factor)
        }

        func after(_ work: Duration) -> Duration { min(max(work * factor, limits.lowerBound), limits.upperBound) }
    }

    /// Starts a round. It serves one call of `run`.
    public let signal: Signal
    private let purpose: String
    private let clock: any TimeSource
    private let rest: Rest
    private let retry: Backoff

    /// - Parameter purpose: completes "cannot ... yet" in the log, as "store certificates" does.
    public init(
        to purpose: String, on clock: any TimeSource, wokenBy signal: Signal = Signal(), rest: Rest = .fixed(.zero),
        retry: Backoff = Backoff(from: .milliseconds(200), to: .seconds(5))
    ) {
        self.purpose = purpose
        self.clock = clock
        self.signal = signal
        self.rest = rest
        self.retry = retry
    }

    /// Runs until the task is cancelled.
    ///
    /// - Parameter round: returns the time until it is next due, `.zero` to run again after the rest, or nil to wait for a wake.
    public nonisolated(nonsending) func run(_ round: () async throws -> Duration?) async {
        var retry = retry
        var logged: String?
        var restEnd = Duration.zero
        var timer: Task<Void, Never>?
        defer { timer?.cancel() }
        clock.onMove(signal.wake)
        signal.wake()
        for await _ in signal.wakes {
            timer?.cancel()
            if case let remaining = restEnd - clock.monotonic, remaining > .zero {
                try? await clock.pause(for: remaining)
            }
            if Task.isCancelled { return }
            let begin = clock.monotonic
            do {
                let due = try await round()
                let end = clock.monotonic
                restEnd = end + rest.after(end - begin)
                timer = due.flatMap(wake)
                retry.reset()
                logged = nil
            } catch {
                if Task.isCancelled { return }
                // A single failure is usual: two writers meet, or a leader is being elected.
                if retry.count > 0, logged != "\(error)" {
                    logged = "\(error)"
                    Logger("loops").warning("cannot \(purpose) yet", ["error": "\(error)"])
                }
                restEnd = clock.monotonic + retry.next()
                signal.wake()
            }
        }
    }

    private func wake(after delay: Duration) -> Task<Void, Never>? {
        guard delay > .zero else {
            signal.wake()
            return nil
        }
        // The next round cancels it, or the end of the loop.
        return Task { [clock, signal] in
            if (try? await clock.sleep(for: delay)) != nil { signal.wake() }
        }
    }
}
