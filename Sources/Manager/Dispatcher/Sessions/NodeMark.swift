import Model
import Planning

/// A state that the leader gives a node because of its heartbeats.
enum NodeMark: Equatable {
    case ready
    /// The node has not registered with this leader yet.
    case leaderChanged
    /// Its daemon is silent, and its host answers probes.
    case daemonSilent
    /// It fell silent together with its whole site.
    case siteSilent
    /// It fell silent together with most nodes.
    case majoritySilent
    case down(hostAnswers: Bool)

    func apply(to status: inout NodeStatus) {
        switch self {
        case .ready: status.state = .ready
        case .leaderChanged, .daemonSilent, .siteSilent, .majoritySilent: status.state = .unknown
        case .down: status.state = .down
        }
        switch self {
        case .ready: status.note(nil)
        case .leaderChanged: status.note(.leaderChanged)
        case .daemonSilent, .down(hostAnswers: true): status.note(.daemonSilent)
        case .siteSilent: status.message = "its whole site does not respond"
        case .majoritySilent: status.message = "the leader does not reach most nodes"
        // A node that never registered keeps its reason.
        case .down(hostAnswers: false): if status.reason != .joined { status.message = "heartbeat failure" }
        }
    }
}
