import Glibc
import Platform

/// Gives memory that was freed back to the kernel. glibc keeps it: after a large deployment, more than what is in use.
struct FreedMemory {
    private enum Limits {
        /// Between two looks.
        static let interval: Duration = .seconds(5)
        /// Processor time since the last time, below which little can have been freed.
        static let work: Duration = .milliseconds(250)
        /// The most processor time between two looks of a process that is not busy. A busy one would need the memory again at once, and
        /// wait for it: no thread can allocate meanwhile.
        static let calm: Duration = .milliseconds(1_500)
        /// The manager of thousands of nodes is never calm. It is calmer where it does so little of what it did at most since the last time.
        static let share = 3
    }

    /// Processor time at the last look, and when memory was given back last.
    private var (seen, given): (Duration, Duration) = (.zero, .zero)
    /// The most processor time between two looks since then.
    private var peak: Duration = .zero

    /// Until the task is cancelled.
    static func run(_ time: any TimeSource) async {
        var memory = FreedMemory()
        await ControlLoop(to: "return free memory", on: time).run {
            if memory.isDue(after: processorTime) { try await runOnThread(named: "memory") { trim() } }
            return Limits.interval
        }
    }

    /// Whether the process has worked since the last time that it was due, and does so no longer.
    ///
    /// - Parameter used: its processor time since its start.
    mutating func isDue(after used: Duration) -> Bool {
        let recent = used - seen
        (seen, peak) = (used, max(peak, recent))
        guard used - given >= Limits.work, recent <= max(Limits.calm, peak / Limits.share) else { return false }
        (given, peak) = (used, .zero)
        return true
    }

    private static var processorTime: Duration { .microseconds(Int64(clock()) * 1_000_000 / Int64(CLOCKS_PER_SEC)) }

    /// `malloc_trim(3)`, which other C libraries than glibc do not have.
    private static func trim() {
        typealias Trim = @convention(c) (Int) -> Int32
        guard let symbol = dlsym(nil, "malloc_trim") else { return }
        _ = unsafeBitCast(symbol, to: Trim.self)(0)
    }
}
