/// The changes of one deployment, which managers try on a copy of their state: the body of `POST /cluster/services/check` and
/// `POST /cluster/services/plans`. They are made in the order of the fields, so each change sees those before it.
public struct Deployment: Codable, Sendable {
    /// The names of services to remove.
    public var removals: [String]?
    /// Networks to create, unless they exist.
    public var networks: [NetworkRequest]?
    /// Secrets to create, unless they exist. Their content is not needed.
    public var secrets: [FileSpec]?
    /// The same for configs.
    public var configs: [FileSpec]?
    /// Services to create or update, by their names. References to secrets and configs need no IDs.
    public var services: [ServiceSpec]?

    public init(
        removals: [String], networks: [NetworkRequest], secrets: [FileSpec], configs: [FileSpec],
        services: [ServiceSpec]
    ) {
        self.removals = removals
        self.networks = networks
        self.secrets = secrets
        self.configs = configs
        self.services = services
    }

    enum CodingKeys: String, CodingKey {
        case removals = "Remove"
        case networks = "Networks"
        case secrets = "Secrets"
        case configs = "Configs"
        case services = "Services"
    }
}

/// A change of a deployment that the managers would refuse.
public struct DeploymentObjection: Codable, Sendable, Equatable {
    /// `service`, `network`, `secret` or `config`.
    public var kind: String
    /// Of the object in the cluster.
    public var name: String
    public var message: String
    /// The setting of a service that is refused; nil if it is not known.
    public var field: SpecField?

    public init(kind: String, name: String, message: String, field: SpecField? = nil) {
        self.kind = kind
        self.name = name
        self.message = message
        self.field = field
    }

    enum CodingKeys: String, CodingKey {
        case kind = "Kind"
        case name = "Name"
        case message = "Message"
        case field = "Field"
    }
}
