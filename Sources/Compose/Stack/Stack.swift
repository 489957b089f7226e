public import Model

/// The objects of a cluster that a project describes, as `docker stack deploy` would make them.
public struct Stack: Sendable {
    /// Says which stack an object belongs to.
    public static let nameLabel = StackLabel.name
    /// The image of a service as its file names it.
    public static let imageLabel = StackLabel.image
    /// The number of replicas that the file named when a service was deployed, so that scaling by hand is told from it.
    public static let replicasLabel = "martlet.stack.replicas"
    /// The `platform` that the file names. Platforms without this label come from `docker stack deploy`.
    public static let platformLabel = "martlet.stack.platform"
    /// On secrets and configs: the name in the file. They are removed when no service needs their content any more.
    public static let fileLabel = "martlet.stack.file"
    /// On secrets and configs with a name of their own: tells whether the content is still the same.
    public static let digestLabel = "martlet.stack.digest"

    /// The most replicas that managers accept for a service.
    public static let mostReplicas = 100_000

    public let name: String
    /// Networks that services use.
    public internal(set) var networks: [StackNetwork] = []
    /// Secrets and configs that services use, secrets first.
    public internal(set) var files: [StackFile] = []
    /// Each after those that it depends on.
    public internal(set) var services: [StackService] = []
    /// Notices for users, such as settings that a cluster does not support.
    public internal(set) var notices: [Notice] = []
    /// By kind and name: `network shop_back`.
    var places: [String: Place] = [:]

    /// Where the files define a `network`, `secret` or `config`, by its name in the cluster. Nil if they do not.
    public func place(of kind: String, _ name: String) -> Place? { places["\(kind) \(name)"] }
}

/// A network of a stack.
public struct StackNetwork: Sendable, Equatable {
    /// In the cluster.
    public var name: String
    /// Whether it must exist already.
    public var isExternal = false
    public var isInternal = false
    public var isAttachable = false
    /// Whether its containers get IPv6 addresses as well.
    public var hasIPv6 = false
    public var options: [String: String] = [:]
    public var labels: [String: String] = [:]
    public var ipam: IPAMConfiguration?

    init(name: String) { self.name = name }
}

/// A secret or a config of a stack.
public struct StackFile: Sendable, Equatable {
    /// Which of the two.
    public enum Kind: String, Sendable { case secret, config }

    public var kind: Kind
    /// Its name in the cluster and its content, which is nil if it must be there already.
    public var spec: FileSpec
    public var isExternal: Bool { spec.data == nil }
    /// Whether the name is the user's, so that it does not change with the content.
    public var hasOwnName: Bool
}

/// A service of a stack.
public struct StackService: Sendable {
    /// The state of a service that another one waits for.
    public enum Condition: String, Sendable, CaseIterable {
        case started = "service_started"
        case healthy = "service_healthy"
        case completed = "service_completed_successfully"
    }

    /// In the file.
    public var key: String
    /// Where the files define it.
    public var place: Place
    /// Networks, secrets and configs are named by their names.
    public var spec: ServiceSpec
    /// By the names of services in the file.
    public var dependencies: [String: Condition] = [:]
    public var build: StackBuild?
    /// Published ports that are still to be chosen. They are not in `spec`.
    public var portRanges: [StackPortRange] = []
    /// Of the settings that managers may refuse.
    var places: [SpecField: Place] = [:]

    /// Where the files have a setting, or else where they define the service.
    public func place(of field: SpecField?) -> Place { field.flatMap { places[$0] ?? places[$0.whole] } ?? place }
}

/// A container port that is published at free ports of a range.
public struct StackPortRange: Sendable, Equatable {
    /// Without its published port.
    public var port: PortConfig
    public var published: ClosedRange<UInt32>
    /// Whether it is open on 127.0.0.1 alone.
    public var isLocal: Bool
}

/// How the image of a service is built.
public struct StackBuild: Sendable, Equatable {
    public var image: String
    /// A folder, or an address.
    public var context: String
    /// From the folder on.
    public var dockerfile: String?
    /// The Dockerfile itself.
    public var dockerfileText: String?
    public var target: String?
    public var arguments: [String: String] = [:]
    public var labels: [String: String] = [:]
    public var network: String?
    /// More names of the image.
    public var tags: [String] = []
    /// `NAME:ADDRESS`, for the steps that run commands.
    public var hosts: [String] = []
    public var sharedMemory: String?
    /// `id=NAME,src=FILE` or `id=NAME,env=VARIABLE`.
    public var secrets: [String] = []
    public var isWithoutCache = false
    public var pulls = false
}
