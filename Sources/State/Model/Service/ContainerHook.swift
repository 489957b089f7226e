/// A command that runs in a service's containers beside the first process: after it has started, or before it is asked to stop.
///
/// Docker has this in Compose files only (`post_start`, `pre_stop`).
public struct ContainerHook: Codable, Sendable, Equatable {
    /// The program and its arguments.
    public var command: [String]
    /// `user[:group]`; nil for whom the container runs as.
    public var user: String?
    /// Gives it all capabilities.
    public var isPrivileged: Bool?
    /// Nil for the container's.
    public var directory: String?
    /// `NAME=value`, replacing the container's.
    public var environment: [String]?

    public init(_ command: [String]) { self.command = command }

    enum CodingKeys: String, CodingKey {
        case command = "Command"
        case user = "User"
        case isPrivileged = "Privileged"
        case directory = "Dir"
        case environment = "Env"
    }
}

extension ContainerSpec {
    /// From the stop signal to SIGKILL.
    public var stopGrace: Duration { stopGracePeriod.map { .nanoseconds(max(0, $0)) } ?? .seconds(10) }

    /// The longest that a stop takes on the node: the commands before it have as much time as the container itself.
    public var stopLimit: Duration { stopGrace * (preStop?.isEmpty == false ? 2 : 1) }
}
