import Images
import Platform

/// A container's record as schema 1 of `containers.db` has it. Its specification was that of a cluster's service
/// (Engine API `ContainerSpec`) with what the node had added.
struct FirstContainerRecord: Decodable {
    fileprivate struct Specification: Decodable {
        var id: String
        var name: String
        var spec: Service
        var limits: Limits?
        var labels: [String: String]
        var network: ContainerNetwork
    }

    fileprivate struct Service: Decodable {
        var image: String
        var command: [String]?
        var args: [String]?
        var hostname: String?
        var env: [String]?
        var dir: String?
        var user: String?
        var groups: [String]?
        var tty: Bool?
        var openStdin: Bool?
        var readOnly: Bool?
        var mounts: [Mount]?
        var stopSignal: String?
        var stopGracePeriod: Int64?
        var hosts: [String]?
        var secrets: [FileReference]?
        var configs: [FileReference]?
        var sysctls: [String: String]?
        var capabilityAdd: [String]?
        var capabilityDrop: [String]?
        var ulimits: [Ulimit]?

        enum CodingKeys: String, CodingKey {
            case image = "Image"
            case command = "Command"
            case args = "Args"
            case hostname = "Hostname"
            case env = "Env"
            case dir = "Dir"
            case user = "User"
            case groups = "Groups"
            case tty = "TTY"
            case openStdin = "OpenStdin"
            case readOnly = "ReadOnly"
            case mounts = "Mounts"
            case stopSignal = "StopSignal"
            case stopGracePeriod = "StopGracePeriod"
            case hosts = "Hosts"
            case secrets = "Secrets"
            case configs = "Configs"
            case sysctls = "Sysctls"
            case capabilityAdd = "CapabilityAdd"
            case capabilityDrop = "CapabilityDrop"
            case ulimits = "Ulimits"
        }
    }

    fileprivate struct Limits: Decodable {
        var nanoCPUs: Int64?
        var memoryBytes: Int64?
        var pids: Int64?

        enum CodingKeys: String, CodingKey {
            case nanoCPUs = "NanoCPUs"
            case memoryBytes = "MemoryBytes"
            case pids = "Pids"
        }
    }

    fileprivate struct Mount: Decodable {
        struct Options: Decodable {
            var sizeBytes: Int64?
            var mode: UInt32?

            enum CodingKeys: String, CodingKey {
                case sizeBytes = "SizeBytes"
                case mode = "Mode"
            }
        }

        var type: String?
        var source: String?
        var target: String
        var readOnly: Bool?
        var options: Options?

        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case source = "Source"
            case target = "Target"
            case readOnly = "ReadOnly"
            case options = "TmpfsOptions"
        }

        var current: ContainerMount {
            ContainerMount(
                type: type.flatMap { $0.isEmpty ? nil : $0 } ?? "bind", source: source, target: target,
                isReadOnly: readOnly ?? false, sizeBytes: options?.sizeBytes, mode: options?.mode)
        }
    }

    fileprivate struct FileReference: Decodable {
        struct File: Decodable {
            var name: String
            var uid: String?
            var gid: String?
            var mode: UInt32?

            enum CodingKeys: String, CodingKey {
                case name = "Name"
                case uid = "UID"
                case gid = "GID"
                case mode = "Mode"
            }
        }

        var file: File?
        var secretID: String?
        var secretName: String?
        var configID: String?
        var configName: String?

        enum CodingKeys: String, CodingKey {
            case file = "File"
            case secretID = "SecretID"
            case secretName = "SecretName"
            case configID = "ConfigID"
            case configName = "ConfigName"
        }

        var current: ContainerFile {
            let isSecret = secretID != nil || secretName != nil
            let folder = isSecret ? "/run/secrets/" : "/"
            return ContainerFile(
                contentID: secretID ?? configID ?? "", name: secretName ?? configName ?? "a file",
                path: file.map { $0.name.hasPrefix("/") ? $0.name : folder + $0.name },
                userID: file?.uid.flatMap { UInt32($0) } ?? 0, groupID: file?.gid.flatMap { UInt32($0) } ?? 0,
                mode: file?.mode ?? 0o444, mayExecute: secretID == nil)
        }
    }

    fileprivate struct Ulimit: Decodable {
        var name: String
        var soft: Int64
        var hard: Int64

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case soft = "Soft"
            case hard = "Hard"
        }
    }

    private var specification: Specification
    private var image: ContentDigest
    private var state: ContainerRecord.State
    private var arguments: [String]
    private var stopSignal: Int32
    private var createdAt: Timestamp
    private var startedAt: Timestamp?
    private var exit: ContainerExit?
    private var process: ProcessIdentity?
    private var monitor: ProcessIdentity?

    /// The same container in today's schema.
    var current: ContainerRecord {
        StoredContainer(
            specification: specification.current, image: image, state: state, arguments: arguments,
            stopSignal: stopSignal, createdAt: createdAt, startedAt: startedAt, exit: exit, process: process,
            monitor: monitor
        ).record
    }
}

extension FirstContainerRecord.Specification {
    var current: ContainerSpecification {
        var result = ContainerSpecification(id: id, name: name, image: spec.image, network: network)
        result.labels = labels
        result.entrypoint = spec.command ?? []
        result.command = spec.args ?? []
        result.environment = spec.env ?? []
        result.workingDirectory = spec.dir
        result.user = spec.user
        result.groups = spec.groups ?? []
        result.hasTerminal = spec.tty ?? false
        result.isStdinOpen = spec.openStdin ?? false
        result.stopSignal = spec.stopSignal
        if let grace = spec.stopGracePeriod { result.stopGrace = .nanoseconds(max(0, grace)) }
        result.hostname = spec.hostname
        result.hosts = spec.hosts ?? []
        result.isRootReadOnly = spec.readOnly ?? false
        result.mounts = (spec.mounts ?? []).map(\.current)
        result.files = ((spec.secrets ?? []) + (spec.configs ?? [])).map(\.current)
        result.limits = ContainerLimits(
            nanoCPUs: limits?.nanoCPUs, memoryBytes: limits?.memoryBytes, processes: limits?.pids)
        result.resourceLimits = (spec.ulimits ?? []).map { ResourceLimit(name: $0.name, soft: $0.soft, hard: $0.hard) }
        result.sysctls = spec.sysctls ?? [:]
        result.addedCapabilities = spec.capabilityAdd ?? []
        result.droppedCapabilities = spec.capabilityDrop ?? []
        return result
    }
}
