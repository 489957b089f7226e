/// Why a log ended before its end.
enum LogError: Error, Equatable, CustomStringConvertible {
    case leaderChanged
    case notAllowed

    var description: String {
        switch self {
        case .leaderChanged: "this manager is no longer the leader. Run the command again"
        case .notAllowed: "the token no longer allows reading this log"
        }
    }
}
