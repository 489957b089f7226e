import Platform

/// The signed token by which a task proves who it is to other systems (docs/design/task-identity.md).
public enum TaskIdentity {
    /// The path of the token in a container.
    public static let path = "/run/identity/token"
    /// The environment variable that has `path`.
    public static let variable = "MARTLET_IDENTITY_TOKEN_FILE"
    /// How long a token is valid.
    public static let lifetime: Duration = .seconds(3600)
    /// The age at which a node renews a token. Tasks outlast an outage of the managers for the rest of the lifetime.
    public static let renewalAge: Duration = .seconds(1200)
    /// The most tasks in one request of a node.
    public static let tasksPerRequest = 32
    /// The maximum length of an audience or an issuer URL, in bytes.
    public static let nameBytes = 255

    /// Whether the text is a valid audience: printable ASCII without spaces and commas.
    public static func isAudience(_ text: String) -> Bool {
        (1...nameBytes).contains(text.utf8.count)
            && text.utf8.allSatisfy { (0x21...0x7e).contains($0) && $0 != UInt8(ascii: ",") }
    }
}

extension TaskSpec {
    /// The audience of the task's identity token; nil if it gets none.
    public var identityAudience: String? {
        guard attachment == nil, let audience = containerSpec?.labels?[Label.identity.name] else { return nil }
        return TaskIdentity.isAudience(audience) ? audience : nil
    }

    /// Copies the label from those of the service, so that a change of it replaces the tasks.
    package mutating func adoptIdentity(from serviceLabels: [String: String]?) {
        guard let audience = serviceLabels?[Label.identity.name] else { return }
        let labels = containerSpec?.labels ?? [:]
        containerSpec?.labels = labels.merging([Label.identity.name: audience]) { $1 }
    }
}
