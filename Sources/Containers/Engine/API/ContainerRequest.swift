import DockerAPI
import HTTP
import Images
import Platform

/// The body of `POST /containers/create`: Docker's `Config` with `HostConfig` and `NetworkingConfig` in it.
struct ContainerRequest: AcceptsWithoutEffect, Sendable {
    /// Fields of an image that `inspect` shows and that matter only to builds.
    static let acceptedWithoutEffect: Set = ["ArgsEscaped", "OnBuild", "Shell"]

    typealias Nothing = ImageConfiguration.Execution.Nothing

    var hostname: String?
    var domainName: String?
    var user: String?
    var attachesInput: Bool?
    var attachesOutput: Bool?
    var attachesErrors: Bool?
    var exposedPorts: [String: Nothing]?
    var hasTerminal: Bool?
    var isStdinOpen: Bool?
    var closesStdinAfterFirst: Bool?
    var environment: [String]?
    var command: [String]?
    var image: String?
    var volumes: [String: Nothing]?
    var workingDirectory: String?
    var entrypoint: [String]?
    var hasNoNetwork: Bool?
    var macAddress: String?
    var labels: [String: String]?
    var stopSignal: String?
    /// Seconds.
    var stopTimeout: Int?
    var healthCheck: HealthCheck?
    var host: HostSettings?
    var networking: NetworkingRequest?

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
        case hasNoNetwork = "NetworkDisabled"
        case macAddress = "MacAddress"
        case labels = "Labels"
        case stopSignal = "StopSignal"
        case stopTimeout = "StopTimeout"
        case healthCheck = "Healthcheck"
        case host = "HostConfig"
        case networking = "NetworkingConfig"
    }

    /// The container that is asked for.
    func specification(id: String, name: String) throws(EngineError) -> ContainerSpecification {
        guard let image, !image.isEmpty else { throw EngineError(.invalid, "no image was given") }
        var result = ContainerSpecification(
            id: id, name: name, image: image,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "", isIsolated: true))
        result.standalone = StandaloneOptions()
        result.standalone?.given = .init(
            volumeDriver: host?.configuration.volumeDriver, containerIDFile: host?.configuration.containerIDFile,
            stopTimeout: stopTimeout)
        result.labels = labels ?? [:]
        result.entrypoint = entrypoint ?? []
        // An empty entrypoint takes the image's away, and its command: `--entrypoint ""`.
        if result.entrypoint == [""] {
            guard command?.isEmpty == false else { throw EngineError(.invalid, "No command specified") }
            result.entrypoint = []
        }
        if entrypoint != nil && result.entrypoint.isEmpty { result.ignoresImageEntrypoint = true }
        result.command = command ?? []
        result.environment = environment ?? []
        result.workingDirectory = workingDirectory.flatMap { $0.isEmpty ? nil : $0 }
        if let path = result.workingDirectory, !path.hasPrefix("/") {
            throw EngineError(
                .invalid, "the working directory '\(path.prefix(200))' is invalid, it needs to be an absolute path")
        }
        result.user = user.flatMap { $0.isEmpty ? nil : $0 }
        result.hasTerminal = hasTerminal ?? false
        result.isStdinOpen = isStdinOpen ?? false
        if closesStdinAfterFirst == true { result.closesStdinAfterFirst = true }
        result.terminalSize = TerminalSize(host?.configuration.consoleSize)
        result.stopSignal = stopSignal.flatMap { $0.isEmpty ? nil : $0 }
        if let stopTimeout { result.stopGrace = .seconds(stopTimeout < 0 ? 86_400 : min(stopTimeout, 86_400)) }
        result.healthCheck = healthCheck
        result.hostname = hostname.flatMap { $0.isEmpty ? nil : $0 }
        result.domainName = domainName.flatMap { $0.isEmpty ? nil : $0 }
        do {
            try NameFiles.check(hostname: result.hostname ?? "")
            try NameFiles.check([result.domainName ?? ""], "domain name")
        } catch { throw EngineError(error) }
        let attached = [("stdin", attachesInput), ("stdout", attachesOutput), ("stderr", attachesErrors)]
        result.attachedStreams = attached.filter { $0.1 == true }.map(\.0)
        try (host ?? HostSettings()).apply(to: &result)
        for target in (volumes ?? [:]).keys.sorted() {
            var mount = ContainerMount(type: "volume", target: try MountText.target(target))
            mount.origin = .anonymous
            if let driver = host?.configuration.volumeDriver, !driver.isEmpty {
                mount.volume = VolumeUse()
                mount.volume?.driver = driver
            }
            result.mounts.append(mount)
        }
        if hasNoNetwork == true { result.standalone?.networkMode = "none" }
        try applyNetworking(to: &result)
        try refuseConflicts(in: result)
        return result
    }

    /// Refuses settings of a network or of names that the container shares with others.
    private func refuseConflicts(in specification: ContainerSpecification) throws(EngineError) {
        let conflict = { (what: String) in EngineError(.invalid, "conflicting options: \(what)") }
        if specification.hostname != nil, specification.hostOptions.utsMode == "host" {
            throw conflict("hostname and the UTS mode")
        }
        guard let standalone = specification.standalone, standalone.joinedContainer != nil else { return }
        if specification.hostname != nil { throw conflict("hostname and the network mode") }
        let options = standalone.networkOptions
        if !options.portBindings.isEmpty || options.publishesAllPorts {
            throw conflict("port publishing and the container type network mode")
        }
        if !options.nameServers.isEmpty { throw conflict("dns and the network mode") }
        if !specification.hosts.isEmpty { throw conflict("custom host-to-IP mapping and the network mode") }
    }
}
