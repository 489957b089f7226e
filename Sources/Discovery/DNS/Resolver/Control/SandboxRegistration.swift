/// A sandbox whose names are to be resolved.
public struct SandboxRegistration: Codable, Sendable, Equatable {
    public var id: String
    /// Where the sandbox's network namespace is mounted.
    public var namespacePath: String
    /// Identifiers of the networks it is on; where two know a name, the earlier one answers.
    public var networkIDs: [String]
    /// Name servers for all other names, asked from inside the sandbox; nil asks the host's.
    public var nameServers: [String]?
    /// True if the host's name servers are not asked, because that would be a way out. The catalog's names still work.
    public var isInternal: Bool?

    public init(id: String, namespacePath: String, networkIDs: [String], nameServers: [String]? = nil) {
        self.id = id
        self.namespacePath = namespacePath
        self.networkIDs = networkIDs
        self.nameServers = nameServers
    }

    /// How the ids of containers begin that users of the node made. A task's sandbox has the task's id, without a slash.
    private static let containerPrefix = "container/"

    /// The id of the sandbox of a container that is no task's.
    public static func id(ofContainer id: String) -> String { containerPrefix + id }

    /// The network of names that a container of this node has for itself: its links.
    public static func linksID(ofContainer id: String) -> String { "links/" + id }

    /// The container whose sandbox it is; nil for a task's.
    public var containerID: String? {
        id.hasPrefix(Self.containerPrefix) ? String(id.dropFirst(Self.containerPrefix.count)) : nil
    }
}

/// Where in the sandbox 127.0.0.11 answers: port 53 is to be redirected there.
public struct ResolverPorts: Codable, Sendable, Hashable {
    public var udp: UInt16
    public var tcp: UInt16

    public init(udp: UInt16, tcp: UInt16) {
        self.udp = udp
        self.tcp = tcp
    }
}

/// A sandbox that the resolver serves.
public struct SandboxStatus: Codable, Sendable, Equatable {
    public var registration: SandboxRegistration
    public var ports: ResolverPorts

    public init(registration: SandboxRegistration, ports: ResolverPorts) {
        self.registration = registration
        self.ports = ports
    }
}

/// The resolver's status; counts since it started.
public struct ResolverStatus: Codable, Sendable, Equatable {
    public var pid: Int32
    /// The revision of the names it answers from.
    public var revision: UInt64
    public var sandboxes: Int
    /// Answered from the names here.
    public var answered: UInt64 = 0
    public var forwarded: UInt64 = 0
    /// Given up because too many were under way.
    public var overloaded: UInt64 = 0

    public init(pid: Int32, revision: UInt64, sandboxes: Int) {
        self.pid = pid
        self.revision = revision
        self.sandboxes = sandboxes
    }
}
