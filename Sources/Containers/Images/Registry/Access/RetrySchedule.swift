import CCurl
import Glibc
import Platform

/// When something that failed for the moment is tried again: each wait is longer, and their number is limited.
struct RetrySchedule: Sendable {
    private enum Limits {
        static let tries = 5
        static let first = Duration.seconds(1)
        /// Longest wait that a registry may ask for. Beyond it the request fails: the user decides whether to wait.
        static let longest = Duration.seconds(300)
    }

    private var pauses = Backoff(from: Limits.first, to: Limits.longest)
    private var tries = 1

    /// How long to wait before the next try; nil: give up.
    ///
    /// - Parameter atLeast: what the server asks for (`Retry-After`).
    mutating func wait(atLeast requested: Duration? = nil) -> Duration? {
        guard tries < Limits.tries, requested ?? .zero <= Limits.longest else { return nil }
        tries += 1
        // The pauses also grow from `Retry-After`, because a server that repeats this header is overloaded.
        if let requested, requested > pauses.present { pauses = Backoff(from: requested, to: Limits.longest) }
        return pauses.next()
    }

    /// Reads a `Retry-After` field: seconds, or a date (RFC 9110, 10.2.3).
    static func retryAfter(_ field: String?, now: Timestamp) -> Duration? {
        guard let field else { return nil }
        if let seconds = Int64(field) { return seconds >= 0 ? .seconds(min(seconds, 1 << 32)) : nil }
        let date = curl_getdate(field, nil)
        return date >= 0 ? max(.zero, Timestamp(seconds: Int64(date)) - now) : nil
    }
}
