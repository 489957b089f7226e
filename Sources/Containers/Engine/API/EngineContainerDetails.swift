import DockerAPI
import Images
import Platform

/// A container as `GET /containers/{id}/json` shows it (Engine API `ContainerInspectResponse`).
struct EngineContainerDetails: Encodable {
    struct State: Encodable {
        var status: String
        var isRunning: Bool
        var isPaused = false
        var isRestarting = false
        var wasOutOfMemory: Bool
        var isDead = false
        var pid: Int
        var exitCode: Int
        var error: String
        var startedAt: Timestamp
        var finishedAt: Timestamp
        var health: EngineHealth?

        enum CodingKeys: String, CodingKey {
            case status = "Status"
            case isRunning = "Running"
            case isPaused = "Paused"
            case isRestarting = "Restarting"
            case wasOutOfMemory = "OOMKilled"
            case isDead = "Dead"
            case pid = "Pid"
            case exitCode = "ExitCode"
            case error = "Error"
            case startedAt = "StartedAt"
            case finishedAt = "FinishedAt"
            case health = "Health"
        }
    }

    /// Where the root file system is on the host.
    struct RootFileSystem: Encodable {
        var name = "overlay2"
        var directories: [String: String]

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case directories = "Data"
        }
    }

    /// Commands that run beside the first process, or are about to. Clients expect null where there are none.
    struct Execs: Encodable {
        var ids: [String] = []

        func encode(to encoder: any Encoder) throws {
            var container = encoder.singleValueContainer()
            if ids.isEmpty { try container.encodeNil() } else { try container.encode(ids) }
        }
    }

    var id: String
    var created: Timestamp
    var path: String
    var arguments: [String]
    var state: State
    var image: String
    var resolverPath: String
    var hostnamePath: String
    var hostsPath: String
    var logPath: String
    var name: String
    var restartCount = 0
    var driver = "overlay2"
    var platform = "linux"
    var hostConfiguration: HostSettings
    var mounts: [EngineMountPoint]
    var configuration: EngineContainerConfiguration
    var networkSettings: EngineNetworkSettings
    var rootFileSystem: RootFileSystem
    var appArmorProfile: String
    var mountLabel = ""
    var processLabel = ""
    var execs = Execs()
    /// Bytes that it has written, and the same with its image; only where they are asked for.
    var (writtenSize, wholeSize): (Int64?, Int64?)

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case created = "Created"
        case path = "Path"
        case arguments = "Args"
        case state = "State"
        case image = "Image"
        case resolverPath = "ResolvConfPath"
        case hostnamePath = "HostnamePath"
        case hostsPath = "HostsPath"
        case logPath = "LogPath"
        case name = "Name"
        case restartCount = "RestartCount"
        case driver = "Driver"
        case platform = "Platform"
        case hostConfiguration = "HostConfig"
        case mounts = "Mounts"
        case configuration = "Config"
        case networkSettings = "NetworkSettings"
        case rootFileSystem = "GraphDriver"
        case appArmorProfile = "AppArmorProfile"
        case mountLabel = "MountLabel"
        case processLabel = "ProcessLabel"
        case execs = "ExecIDs"
        case writtenSize = "SizeRw"
        case wholeSize = "SizeRootFs"
    }

    /// - Parameter image: nil if it is gone.
    init(_ record: ContainerRecord, _ image: Image?, in node: NodeEngine) {
        let engine = node.containers
        let paths = engine.paths(record.id)
        let specification = record.specification
        id = record.id
        created = record.createdAt
        path = record.arguments.first ?? ""
        arguments = Array(record.arguments.dropFirst())
        state = State(
            status: record.engineState, isRunning: record.isAlive || record.isRestarting,
            isPaused: record.state == .paused, isRestarting: record.isRestarting,
            wasOutOfMemory: record.exit?.wasOutOfMemory ?? false,
            pid: record.isAlive ? Int(record.process?.pid ?? 0) : 0,
            exitCode: Int(record.exitCode),
            error: record.startError ?? record.exit?.error ?? "", startedAt: record.startedAt ?? .zero,
            finishedAt: record.exit?.at ?? .zero, health: record.health.map(EngineHealth.init))
        self.image = record.image.description
        resolverPath = paths.resolver
        hostnamePath = paths.hostname
        hostsPath = paths.hosts
        logPath = paths.log
        name = "/" + record.name
        restartCount = record.life.restarts.count
        let runtime = (try? engine.runtimes.wanted(by: specification)) ?? engine.runtimes.usual
        hostConfiguration = HostSettings(specification, on: engine.cgroups, runtime: runtime.name)
        mounts = EngineMountPoint.all(of: specification)
        configuration = EngineContainerConfiguration(specification, image?.configuration.execution)
        networkSettings = EngineNetworkSettings(record)
        let layers = image.flatMap { try? node.images.layers(of: $0) }
        let lower = (layers?.links ?? []).reversed().map { "\(layers?.base ?? "")/\($0)" }.joined(separator: ":")
        rootFileSystem = RootFileSystem(directories: [
            "LowerDir": lower, "UpperDir": paths.upper, "MergedDir": paths.root, "WorkDir": paths.work,
        ])
        appArmorProfile = engine.appArmor?.profile(of: specification.hostOptions) ?? ""
    }
}
