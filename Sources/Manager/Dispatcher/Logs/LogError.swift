/// Why a log ended before its end.
enum LogError: Error, Equatable, CustomStringConvertible {
    case readerTooSlow
    case leaderChanged
    case notAllowed

    var description: String {
        switch self {
        case .readerTooSlow: "reading was slower than the log for more than \(LogReading.Limits.entries) lines"
        case .leaderChanged: "this manager is no longer the leader. Run the command again"
        case .notAllowed: "the token no longer allows reading this log"
        }
    }
}
