import DockerAPI
import Images
import Platform

/// Turns what users and the image say into the runtime's `config.json`.
struct RuntimeConfigurationBuilder {
    var specification: ContainerSpecification
    var image: ImageConfiguration
    var paths: ContainerPaths
    var cgroupPath: String
    var surroundings: ContainerSurroundings
    /// Whether kernel and runtime can make a whole tree of mounts read-only.
    var hasRecursiveReadOnly = false
    /// Whether the runtime fails if a hook ends without reading its input.
    var needsHooksToRead = false
    /// Whether the runtime is started in the container's network namespace.
    var inheritsNetwork = false
    /// Whether the runtime covers an empty /tmp with a tmpfs, as runsc does.
    var coversTemporaryFolder = false
    var users: UserResolver

    /// Entrypoint and command by Docker's rules: an entrypoint that users give drops the image's command.
    static func arguments(_ specification: ContainerSpecification, _ image: ImageConfiguration.Execution?)
        throws(EngineError) -> [String]
    {
        let (replaced, command) = (specification.entrypoint, specification.command)
        let ignoresImage = specification.ignoresImageEntrypoint == true
        let entrypoint = replaced.isEmpty && !ignoresImage ? image?.entrypoint ?? [] : replaced
        let rest = command.isEmpty && replaced.isEmpty ? image?.command ?? [] : command
        let all = entrypoint + rest
        guard let first = all.first, !first.isEmpty else { throw EngineError(.invalid, "No command specified") }
        return all
    }

    /// The signal that asks it to stop.
    static func stopSignal(_ specification: ContainerSpecification, _ image: ImageConfiguration.Execution?)
        throws(EngineError) -> Int32
    {
        try SignalName.number(specification.stopSignal ?? image?.stopSignal ?? "SIGTERM")
    }

    var options: HostOptions { specification.hostOptions }

    /// Its own, or the host's where it has that of the host.
    var hostname: String {
        if let hostname = specification.hostname { return hostname }
        if options.utsMode == "host" || specification.standalone?.networkMode == "host" { return HostName.current }
        return String(specification.id.prefix(12))
    }

    var workingDirectory: String { Self.workingDirectory(of: specification, image) }

    static func workingDirectory(of specification: ContainerSpecification, _ image: ImageConfiguration) -> String {
        let directory = specification.workingDirectory ?? image.execution?.workingDirectory ?? ""
        return directory.isEmpty ? "/" : directory.hasPrefix("/") ? directory : "/" + directory
    }

    /// Blocks: it looks for devices.
    func build() throws(EngineError) -> RuntimeConfiguration {
        let user = try users.resolve(
            specification.user ?? image.execution?.user ?? "", additionalGroups: specification.groups)
        if specification.users != nil, let id = ([user.uid, user.gid] + (user.additionalGids ?? [])).max(),
            id >= UserRange.count
        {
            throw EngineError(
                .invalid, "a user namespace has only users and groups below \(UserRange.count), not \(id)")
        }
        let arguments = try Self.arguments(specification, image.execution)
        do {
            let capabilities = try capabilities()
            let security = try SecurityOptions(options.securityOptions ?? [])
            let seccomp = try SeccompFilter.chosen(by: security, capabilities: capabilities, isPrivileged: isPrivileged)
            var configuration = RuntimeConfiguration(
                process: .init(
                    terminal: specification.hasTerminal,
                    consoleSize: specification.terminalSize.map { .init(height: $0.rows, width: $0.columns) },
                    user: user,
                    args: hasInit ? Self.initCommand + arguments : arguments,
                    env: users.addingHome(of: user, to: environment), cwd: workingDirectory,
                    capabilities: .init(bounding: capabilities, effective: capabilities, permitted: capabilities),
                    rlimits: ResourceLimits.all(besides: specification.resourceLimits),
                    noNewPrivileges: security.forbidsNewPrivileges,
                    oomScoreAdj: KillOrder.score(of: specification, nodeMemory: surroundings.reserve?.usableMemory),
                    apparmorProfile: surroundings.appArmor?.profile(of: options)),
                root: .init(path: paths.root, readonly: specification.isRootReadOnly),
                hostname: options.utsMode == "host" ? nil : hostname,
                mounts: try mounts(),
                linux: .init(
                    namespaces: try namespaces(), cgroupsPath: cgroupPath, resources: try resources(),
                    devices: try devices(), seccomp: seccomp, sysctl: sysctls, maskedPaths: maskedPaths,
                    readonlyPaths: readOnlyPaths, rootfsPropagation: rootPropagation, uidMappings: idMappings,
                    gidMappings: idMappings),
                annotations: options.annotations)
            if let requests = options.deviceRequests, !requests.isEmpty {
                for (file, edits) in try CDIInventory(of: surroundings.deviceDirectories).edits(for: requests) {
                    try configuration.apply(edits, from: file)
                }
            }
            if needsHooksToRead { configuration.bufferInputOfHooks() }
            return configuration
        } catch let refusal as OptionRefusal {
            throw EngineError(refusal)
        } catch { throw error as? EngineError ?? EngineError(.runtime, "\(error)") }
    }

    /// Later settings of a name replace earlier ones; a bare name in the spec takes the image's away.
    var environment: [String] {
        var given = [ProcessEnvironment.defaultPath, "HOSTNAME=\(hostname)"]
        if specification.hasTerminal { given.append("TERM=xterm") }
        given += surroundings.linkVariables
        given += (image.execution?.environment ?? []) + specification.environment
        return ProcessEnvironment.merged(given)
    }
}
