import Glibc
import Synchronization

/// What is sent of an answer that many get: the first connection that needs it makes it for all.
final class SharedEncoding: Sendable {
    private let latest = Mutex<(second: time_t, bytes: [UInt8])>((-1, []))

    /// - Parameter make: called once a second, because the head has the date.
    func bytes(_ make: () -> [UInt8]) -> [UInt8] {
        let second = time(nil)
        return latest.withLock { latest in
            if latest.second != second { latest = (second, make()) }
            return latest.bytes
        }
    }
}
