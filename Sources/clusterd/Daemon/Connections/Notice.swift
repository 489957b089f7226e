import Model

/// A question or message from one member to another on a notice channel. One JSON object a frame, named by its only
/// key.
enum Notice: Codable, Sendable, Equatable {
    /// Asks for the managers. Contains those that the sender knows; only a manager's list is used.
    case managers([ManagerEndpoint])
    /// The sender leaves the cluster and runs no tasks any more.
    case leaving
    /// Asks from which address the connection comes. For nodes that have a `SiteEnd`.
    case origin
    /// The sender is an `ExcludedMachine`. Only a leader of this version, or of a later one, excludes a copy. Others close the channel.
    case excluded
}

/// The answer to a notice.
enum NoticeAnswer: Codable, Sendable, Equatable {
    case managers([ManagerEndpoint])
    /// The cluster's state says so now.
    case noted
    /// `IP:PORT`
    case origin(String)
    case refused(String)
}
