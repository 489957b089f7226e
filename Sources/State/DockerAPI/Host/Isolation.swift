/// A container's runtime and user namespace, as labels ask for them or a token's policy requires them. Nil leaves the choice open.
public struct Isolation: Codable, Sendable, Hashable, CustomStringConvertible {
    public static let runtimeLabel = "martlet.runtime"
    public static let userNamespaceLabel = "martlet.userns"
    public static let labelNames = [runtimeLabel, userNamespaceLabel]
    /// gVisor's runtime. It isolates better than the others, so choosing it needs no further rights.
    public static let sandboxRuntime = "runsc"

    public var runtime: String?
    /// `auto` or `host`.
    public var userNamespace: String?

    public init(runtime: String? = nil, userNamespace: String? = nil) {
        self.runtime = runtime?.isEmpty == true ? nil : runtime
        self.userNamespace = userNamespace?.isEmpty == true ? nil : userNamespace
    }

    public init(labels: [String: String]?) {
        self.init(runtime: labels?[Self.runtimeLabel], userNamespace: labels?[Self.userNamespaceLabel])
    }

    public init(_ options: HostOptions?) { self.init(runtime: options?.runtime, userNamespace: options?.userNamespace) }

    public var isEmpty: Bool { self == Isolation() }
    public var mapsUsers: Bool { userNamespace == "auto" }

    /// The labels that ask for it.
    public var labels: [String: String] {
        [Self.runtimeLabel: runtime, Self.userNamespaceLabel: userNamespace].compactMapValues(\.self)
    }

    /// The labels, separated by spaces.
    public var description: String { labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " ") }

    /// The same with the open choices taken from `defaults`.
    public func completed(by defaults: Isolation) -> Isolation {
        Isolation(runtime: runtime ?? defaults.runtime, userNamespace: userNamespace ?? defaults.userNamespace)
    }

    /// Whether it makes all choices as required.
    public func satisfies(_ required: Isolation) -> Bool { required.completed(by: self) == self }

    enum CodingKeys: String, CodingKey {
        case runtime
        case userNamespace = "userns"
    }
}

extension HostOptions {
    /// Sets the runtime and the user namespace, as far as they are chosen.
    public mutating func apply(_ isolation: Isolation) {
        runtime = isolation.runtime ?? runtime
        userNamespace = isolation.userNamespace ?? userNamespace
    }

    /// Refuses settings that would undo the user namespace or the sandbox, or that cannot work in them.
    public func checkIsolation(isOnHostNetwork: Bool) throws(OptionRefusal) {
        if let problem = IsolationDemand(self, isOnHostNetwork: isOnHostNetwork).problem() { throw .invalid(problem) }
    }
}
