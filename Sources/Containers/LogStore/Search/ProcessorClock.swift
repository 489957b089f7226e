import Glibc

/// Measures the processor time of the calling thread. Unlike the time of day, it does not pass while other programs have the processor.
struct ProcessorClock {
    private let start = Self.now

    /// The time that the thread has used since this was made.
    var used: Duration { Self.now - start }

    private static var now: Duration {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
