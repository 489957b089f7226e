public import Model
import Platform

/// The objects of a cluster that a project describes, as `docker stack deploy` would make them.
///
/// Releases store its JSON, which leaves out builds, notices and omissions.
public struct Stack: Codable, Sendable {
    /// Says which stack an object belongs to.
    public static let nameLabel = StackLabel.name
    /// The image of a service as its file names it.
    public static let imageLabel = StackLabel.image

    /// Whether a stack whose secrets have these labels may set `ProjectSources.sharesDigests`. It must keep the names of its secrets,
    /// because new ones would replace its tasks.
    public static func sharesDigests(secretLabels: [[String: String]]) -> Bool {
        secretLabels.isEmpty
            || secretLabels.contains { $0[Label.stackFile.name] != nil && $0[Label.fileDigest.name] != nil }
    }

    /// The most replicas that managers accept for a service.
    public static let mostReplicas = 100_000

    public let name: String
    /// Networks that services use.
    public internal(set) var networks: [StackNetwork] = []
    /// Secrets and configs that services use, secrets first.
    public var files: [StackFile] = []
    /// Each after those that it depends on.
    public var services: [StackService] = []
    /// Notices for users, such as settings that a cluster does not support.
    public var notices: [Notice] = []
    /// The user's changes that a deployment of this stack does not apply.
    public var omissions: [Omission] = []
    /// The bind mounts that the files name by relative paths, by their absolute ones.
    public internal(set) var relativeSources: [String: ProjectPath] = [:]
    /// The directory of the project on the machine that has read the files.
    public internal(set) var projectDirectory = ""
    /// The relative paths whose volumes get the project's changes, as `x-martlet.update_files` or the command line
    /// names them.
    public var updatedPaths: [String] = []
    /// Whether a release that fails is rolled back as a whole.
    public var rollsBack = false
    /// True if the files have `failure_action: pause`. See `ReleaseSpec.rollsBackByDefault`.
    public var pauses: Bool?
    /// True if a release that changes an image or runs a one-time service first backs up the data that has no snapshots. Nil does
    /// so only before a one-time service, and only if backups are on.
    public var savesData: Bool?
    /// `x-martlet.timeout`: the limit of each wait of a release, in nanoseconds. The release stores it.
    public var timeoutNanoseconds: Int64?
    /// Whether a new stack is accepted with notices that have `divertsData`.
    public var ignoresUnsupported = false
    /// For a staging stack, the stack that it is a copy of.
    public internal(set) var production: String?
    /// For a staging stack, the inputs that make its builds differ from those of production.
    public var stagingBuilds: StagingBuilds?
    /// By kind and name: `network shop_back`.
    var places: [String: Place] = [:]

    /// Whether a text can be the name of a stack, with which the names of its services begin.
    public static func isName(_ text: String) -> Bool {
        (1..<StackNames.limit).contains(text.utf8.count) && text.utf8.first != UInt8(ascii: "-")
            && text.utf8.allSatisfy { $0.isAlphanumeric || "-_".utf8.contains($0) }
    }

    /// Where the files define a `network`, `secret` or `config`, by its name in the cluster. Nil if they do not.
    public func place(of kind: String, _ name: String) -> Place? { places["\(kind) \(name)"] }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case networks = "Networks"
        case files = "Files"
        case services = "Services"
        case rollsBack = "RollsBack"
        case pauses = "PausesOnFailure"
        case savesData = "SavesData"
        case places = "Places"
    }
}

/// A network of a stack.
public struct StackNetwork: Codable, Sendable, Equatable {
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

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case isExternal = "External"
        case isInternal = "Internal"
        case isAttachable = "Attachable"
        case hasIPv6 = "EnableIPv6"
        case options = "Options"
        case labels = "Labels"
        case ipam = "IPAM"
    }
}

/// A secret or a config of a stack.
public struct StackFile: Codable, Sendable, Equatable {
    /// Which of the two.
    public enum Kind: String, Codable, Sendable { case secret, config }

    public var kind: Kind
    /// Its name in the cluster and its content, which is nil if it must be there already.
    public var spec: FileSpec
    public var isExternal: Bool { spec.data == nil }
    /// Whether the name is the user's, so that it does not change with the content.
    public var hasOwnName: Bool

    enum CodingKeys: String, CodingKey {
        case kind = "Kind"
        case spec = "Spec"
        case hasOwnName = "HasOwnName"
    }
}

/// A service of a stack.
public struct StackService: Codable, Sendable {
    /// The state of a service that another one waits for.
    public enum Condition: String, Codable, Sendable, CaseIterable {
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
    /// The dependencies with `required: false`.
    public var optionalDependencies: [String]?
    /// The dependencies with `restart: true`.
    public var restartsWith: [String]?
    public var build: StackBuild?
    /// `pull_policy: always`. Only the client that reads the files needs it.
    public var pullsAlways = false
    /// Published ports that are still to be chosen. They are not in `spec`.
    public var portRanges: [StackPortRange] = []
    /// The ports of databases that the files publish without an address. `spec` has them only on 127.0.0.1, or not at all.
    var restrictedPorts: [PortConfig] = []
    /// Its place among the services of the files, from 0.
    var position = 0
    /// Of the settings that managers may refuse.
    var places: [SpecField: Place] = [:]

    /// Where the files have a setting, or else where they define the service.
    public func place(of field: SpecField?) -> Place { field.flatMap { places[$0] ?? places[$0.whole] } ?? place }

    /// Its name in the cluster.
    public var name: String { spec.name ?? "" }

    enum CodingKeys: String, CodingKey {
        case key = "Key"
        case place = "Place"
        case spec = "Spec"
        case dependencies = "DependsOn"
        case optionalDependencies = "OptionalDependencies"
        case restartsWith = "RestartsWith"
        case portRanges = "PortRanges"
        case places = "Places"
    }
}

/// A container port that is published at free ports of a range.
public struct StackPortRange: Codable, Sendable, Equatable {
    /// Without its published port.
    public var port: PortConfig
    public var published: ClosedRange<UInt32>
    /// Whether it is open on 127.0.0.1 alone.
    public var isLocal: Bool

    enum CodingKeys: String, CodingKey {
        case port = "Port"
        case published = "Published"
        case isLocal = "Local"
    }
}

/// How the image of a service is built.
public struct StackBuild: Sendable, Equatable {
    /// The source of a secret.
    public enum Secret: Sendable, Equatable {
        case file(String)
        case variable(String)
        case value([UInt8])
    }

    public var image: String
    /// A folder, or an address.
    public var context: String
    /// `additional_contexts`: by a name in the Dockerfile, a folder, an address, `docker-image://IMAGE` or `service:NAME`.
    public var contexts: [String: String] = [:]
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
    /// The sources of the secrets that steps can mount, by their IDs.
    public var secrets: [String: Secret] = [:]
    public var isWithoutCache = false
    /// The images of `cache_from`.
    public var cacheImages: [String] = []
    public var pulls = false
}
