import DockerAPI
import HTTP
package import Images
import Platform

/// The configuration of a container: its creator's settings over those of its image (Engine API `ContainerConfig`).
struct EngineContainerConfiguration: Encodable {
    typealias Nothing = ImageConfiguration.Execution.Nothing

    private let specification: ContainerSpecification
    private let image: ImageConfiguration.Execution

    /// - Parameter image: nil if the image is gone.
    init(_ specification: ContainerSpecification, _ image: ImageConfiguration.Execution?) {
        self.specification = specification
        self.image = image ?? .init()
    }

    enum CodingKeys: String, CodingKey {
        case hostname = "Hostname"
        case domainName = "Domainname"
        case user = "User"
        case attachesInput = "AttachStdin"
        case attachesOutput = "AttachStdout"
        case attachesErrors = "AttachStderr"
        case exposedPorts = "ExposedPorts"
        case hasTerminal = "Tty"
        case isStdinOpen = "OpenStdin"
        case closesStdinAfterFirst = "StdinOnce"
        case environment = "Env"
        case command = "Cmd"
        case image = "Image"
        case volumes = "Volumes"
        case workingDirectory = "WorkingDir"
        case entrypoint = "Entrypoint"
        case onBuild = "OnBuild"
        case labels = "Labels"
        case stopSignal = "StopSignal"
        case stopTimeout = "StopTimeout"
        case mac = "MacAddress"
        case healthCheck = "Healthcheck"
    }

    func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        let attached = specification.attachedStreams ?? []
        try fields.encode(specification.hostname ?? String(specification.id.prefix(12)), forKey: .hostname)
        try fields.encode(specification.domainName ?? "", forKey: .domainName)
        try fields.encode(specification.user ?? image.user ?? "", forKey: .user)
        try fields.encode(attached.contains("stdin"), forKey: .attachesInput)
        try fields.encode(attached.contains("stdout"), forKey: .attachesOutput)
        try fields.encode(attached.contains("stderr"), forKey: .attachesErrors)
        let ports = Set(specification.standalone?.network?.exposedPorts ?? []).union((image.exposedPorts ?? [:]).keys)
        if !ports.isEmpty { try fields.encode(Self.members(ports), forKey: .exposedPorts) }
        try fields.encode(specification.hasTerminal, forKey: .hasTerminal)
        try fields.encode(specification.isStdinOpen, forKey: .isStdinOpen)
        try fields.encode(specification.closesStdinAfterFirst ?? false, forKey: .closesStdinAfterFirst)
        try fields.encode(environment, forKey: .environment)
        try fields.encode(command, forKey: .command)
        try fields.encode(specification.image, forKey: .image)
        let volumes = Set(specification.mounts.filter { $0.origin == .anonymous }.map(\.target))
            .union((image.volumes ?? [:]).keys)
        try fields.encode(volumes.isEmpty ? nil : Self.members(volumes), forKey: .volumes)
        try fields.encode(specification.workingDirectory ?? image.workingDirectory ?? "", forKey: .workingDirectory)
        try fields.encode(entrypoint, forKey: .entrypoint)
        try fields.encodeNil(forKey: .onBuild)
        try fields.encode(specification.labels, forKey: .labels)
        if let signal = specification.stopSignal ?? image.stopSignal { try fields.encode(signal, forKey: .stopSignal) }
        let grace = specification.stopGrace.components.seconds
        let standalone = specification.standalone
        try fields.encodeIfPresent(
            standalone?.given?.stopTimeout ?? (grace == 10 ? nil : Int(grace)), forKey: .stopTimeout)
        if let standalone, let mac = standalone.network?.endpoints[standalone.networkMode]?.mac {
            try fields.encode("\(mac)", forKey: .mac)
        }
        let health = (specification.healthCheck ?? HealthCheck()).completed(by: image.healthCheck)
        if health.test?.isEmpty == false { try fields.encode(health, forKey: .healthCheck) }
    }

    private static func members(_ names: Set<String>) -> [String: Nothing] {
        Dictionary(uniqueKeysWithValues: names.map { ($0, Nothing()) })
    }

    private var entrypoint: [String]? {
        if !specification.entrypoint.isEmpty { return specification.entrypoint }
        return specification.ignoresImageEntrypoint == true ? nil : image.entrypoint
    }

    /// An entrypoint that users give drops the image's command.
    private var command: [String]? {
        if !specification.command.isEmpty { return specification.command }
        return specification.entrypoint.isEmpty ? image.command : nil
    }

    var environment: [String] {
        let own = Set(specification.environment.map(ProcessEnvironment.name))
        return (image.environment ?? []).filter { !own.contains(ProcessEnvironment.name($0)) }
            + specification.environment.filter { $0.contains(byte: "=") }
    }
}

extension ContainerSpecification {
    /// The container's settings as the configuration of an image, on top of those of its own image.
    package func execution(over image: ImageConfiguration.Execution?) throws -> ImageConfiguration.Execution {
        // Both types are Docker's `ContainerConfig` in JSON.
        let json = try JSON.encode(EngineContainerConfiguration(self, image))
        var result = try HTTPJSON.decode(ImageConfiguration.Execution.self, from: json)
        result.shell = image?.shell
        return result
    }
}
