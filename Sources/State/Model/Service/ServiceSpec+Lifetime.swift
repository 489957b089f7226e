/// The values of the label that marks a one-time command.
public enum LifetimeLabel {
    /// The value of `Label.command` while the container is created but not started, so that a client can attach to it.
    public static let held = "held"
}

extension ServiceSpec {
    public var isStopped: Bool {
        get { labels?[Label.stopped.name] == "true" }
        set {
            if newValue, labels == nil { labels = [:] }
            labels?[Label.stopped.name] = newValue ? "true" : nil
        }
    }
    /// Whether the service exists only for one run of a command.
    public var isOneTimeCommand: Bool { labels?[Label.command.name] != nil }
}
