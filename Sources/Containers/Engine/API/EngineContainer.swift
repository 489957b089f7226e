import Images
import Platform

/// A container as `GET /containers/json` lists it (Engine API `ContainerSummary`).
struct EngineContainerSummary: Encodable {
    struct Host: Encodable {
        var networkMode: String
        enum CodingKeys: String, CodingKey { case networkMode = "NetworkMode" }
    }

    struct NetworkSettings: Encodable {
        var networks: [String: EngineEndpoint]
        enum CodingKeys: String, CodingKey { case networks = "Networks" }
    }

    var id: String
    var names: [String]
    var image: String
    var imageID: String
    var command: String
    /// Seconds since 1970.
    var created: Int64
    var ports: [EnginePort]
    var labels: [String: String]
    var state: String
    var status: String
    var hostConfiguration: Host
    var networkSettings: NetworkSettings
    var mounts: [EngineMountPoint]
    /// Bytes that it has written; only where they are asked for.
    var writtenSize: Int64?
    /// The same with its image.
    var wholeSize: Int64?

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case names = "Names"
        case image = "Image"
        case imageID = "ImageID"
        case command = "Command"
        case created = "Created"
        case ports = "Ports"
        case labels = "Labels"
        case state = "State"
        case status = "Status"
        case hostConfiguration = "HostConfig"
        case networkSettings = "NetworkSettings"
        case mounts = "Mounts"
        case writtenSize = "SizeRw"
        case wholeSize = "SizeRootFs"
    }

    init(_ record: ContainerRecord, now: Timestamp) {
        id = record.id
        names = ["/" + record.name]
        image = record.specification.image
        imageID = record.image.description
        let quoted = record.arguments.dropFirst().map { $0.contains(byte: " ") ? "'\($0)'" : $0 }
        command = (record.arguments.prefix(1) + quoted).joined(separator: " ")
        created = record.createdAt.seconds
        ports = EngineNetworkSettings.ports(of: record)
        networkSettings = NetworkSettings(networks: EngineNetworkSettings.networks(of: record))
        labels = record.specification.labels
        state = record.engineState
        status = record.engineStatus(now: now)
        var host = HostConfiguration()
        host.showNetwork(of: record.specification)
        hostConfiguration = Host(networkMode: host.networkMode ?? "default")
        mounts = EngineMountPoint.all(of: record.specification)
    }
}

extension ContainerRecord {
    /// `created`, `running`, `paused`, `restarting` or `exited`.
    var engineState: String {
        if isRestarting { return "restarting" }
        return state == .starting ? "created" : state.rawValue
    }

    /// As Docker tells people: `Up 3 minutes`, `Exited (0) 5 seconds ago`, `Created`.
    func engineStatus(now: Timestamp) -> String {
        if isRestarting {
            return "Restarting (\(exitCode)) "
                + HumanDuration.text(seconds: (now - (exit?.at ?? createdAt)).components.seconds) + " ago"
        }
        return switch state {
        case .created, .starting: "Created"
        case .running, .paused:
            "Up " + HumanDuration.text(seconds: (now - (startedAt ?? createdAt)).components.seconds)
                + (state == .paused ? " (Paused)" : health.map { " (\($0.status.summary))" } ?? "")
        case .exited:
            "Exited (\(exitCode)) "
                + HumanDuration.text(seconds: (now - (exit?.at ?? createdAt)).components.seconds) + " ago"
        }
    }
}

/// A span of time in one unit, as Docker's tables say it.
enum HumanDuration {
    static func text(seconds: Int64) -> String {
        switch seconds {
        case ..<1: "Less than a second"
        case 1: "1 second"
        case ..<60: "\(seconds) seconds"
        case ..<120: "About a minute"
        case ..<3_600: "\(seconds / 60) minutes"
        case ..<5_400: "About an hour"
        case ..<172_800: "\((seconds + 1_800) / 3_600) hours"
        case ..<1_209_600: "\(seconds / 86_400) days"
        case ..<5_184_000: "\(seconds / 604_800) weeks"
        case ..<63_072_000: "\(seconds / 2_592_000) months"
        default: "\(seconds / 31_536_000) years"
        }
    }
}
