/// Options of containers that users of this node made. Tasks do not have them: the managers see to a task's network and
/// replace it when it ends.
///
/// Part of `ContainerRecord`, so a field that is added must be optional.
public struct StandaloneOptions: Codable, Sendable, Equatable {
    /// `bridge`, `host`, `none`, `container:ID`, or a network's name or ID.
    public var networkMode: String
    public var restart = RestartPolicy()
    /// Removes the container and its anonymous volumes when it has ended.
    public var removesItself = false

    /// The requested networks and ports.
    var network: ContainerNetworkOptions?

    /// True if only the daemon that created the container has a use for it. The next daemon removes it.
    package var isTemporary: Bool?
    /// Members of the request that `inspect` returns, and that the other settings do not tell.
    var given: Given?

    struct Given: Codable, Sendable, Equatable {
        var volumeDriver: String?
        var containerIDFile: String?
        var stopTimeout: Int?
    }

    private enum CodingKeys: String, CodingKey {
        case networkMode, restart, removesItself, network, given
        // The name in stored records.
        case isTemporary = "isBuildStep"
    }

    public init(networkMode: String = "bridge") { self.networkMode = networkMode }
}

/// When a container is started again after its end.
public struct RestartPolicy: Codable, Sendable, Equatable {
    /// The policies by their names in the Engine API.
    public enum Condition: String, Codable, Sendable {
        case no
        case always
        case onFailure = "on-failure"
        /// As `always`, but a container that its user has stopped stays stopped after a reboot.
        case unlessStopped = "unless-stopped"
    }

    public var condition: Condition
    /// For `on-failure`; 0 is no limit.
    public var maximumRetries: Int

    public init(_ condition: Condition = .no, maximumRetries: Int = 0) {
        self.condition = condition
        self.maximumRetries = maximumRetries
    }
}
