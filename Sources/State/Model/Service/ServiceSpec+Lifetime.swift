/// Labels by which commands stop a service, or run it once.
public enum LifetimeLabel {
    /// With the value `true`, the service has no tasks and keeps its settings.
    public static let stopped = "martlet.stopped"
    /// Marks the service of a one-time command. The managers remove it after the command has ended.
    public static let command = "martlet.command"
    /// The service whose place a one-time command takes in network policies.
    public static let commandService = "martlet.command.service"
    /// The value of `command` while the container is created but not started, so that a client can attach to it.
    public static let held = "held"
}

extension ServiceSpec {
    public var isStopped: Bool {
        get { labels?[LifetimeLabel.stopped] == "true" }
        set {
            if newValue, labels == nil { labels = [:] }
            labels?[LifetimeLabel.stopped] = newValue ? "true" : nil
        }
    }
    /// Whether the service exists only for one run of a command.
    public var isOneTimeCommand: Bool { labels?[LifetimeLabel.command] != nil }
}
