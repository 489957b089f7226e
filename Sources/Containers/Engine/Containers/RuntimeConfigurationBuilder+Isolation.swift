import DockerAPI
import Platform

/// Isolation of a container: what it sees of its machine and may do there.
extension RuntimeConfigurationBuilder {
    typealias Namespace = RuntimeConfiguration.Linux.Namespace

    var isPrivileged: Bool { options.isPrivileged == true }

    /// Whether the container gets an init process. One that shares the processes of others has an init already.
    var hasInit: Bool { options.hasInit == true && (options.pidMode ?? "").isEmpty }

    static let initPath = "/sbin/docker-init"
    static let initCommand = [initPath, "--"]

    func capabilities() throws(OptionRefusal) -> [String] {
        if isPrivileged { return HostCapabilities.all }
        return try Capabilities.adjusted(
            adding: specification.addedCapabilities, dropping: specification.droppedCapabilities)
    }

    func namespaces() throws(EngineError) -> [Namespace] {
        var result = [Namespace(type: "mount")]
        if options.utsMode != "host" { result.append(.init(type: "uts")) }
        for (type, kernelName, mode) in [("pid", "pid", options.pidMode), ("ipc", "ipc", options.ipcMode)] {
            if mode == "host" { continue }
            var path: String?
            if let mode, mode.hasPrefix("container:") {
                let (process, container) = try surroundings.neighbour(mode, type.uppercased())
                if type == "ipc", ["shareable", "host"].contains(container.ipcMode) == false {
                    throw EngineError(
                        .conflict, "non-shareable IPC (hint: use IpcMode:shareable for the donor container)")
                }
                path = "/proc/\(process)/ns/\(kernelName)"
            }
            result.append(.init(type: type, path: path))
        }
        if let path = specification.network.namespacePath {
            if !inheritsNetwork { result.append(.init(type: "network", path: path)) }
        } else if specification.network.isIsolated == true {
            result.append(.init(type: "network"))
        }
        if hasCgroupNamespace { result.append(.init(type: "cgroup")) }
        if specification.users != nil { result.append(.init(type: "user")) }
        return result
    }

    var idMappings: [RuntimeConfiguration.Linux.IDMapping]? {
        specification.users.map { [.init(containerID: 0, hostID: $0.root, size: UserRange.count)] }
    }

    /// Whether `UserNamespaceSetup` prepares its `/sys` and the settings of its network.
    var hasForeignNetwork: Bool { specification.users != nil && specification.network.namespacePath != nil }

    /// As Docker: a container has its own where control groups are of version 2.
    private var hasCgroupNamespace: Bool {
        switch options.cgroupNamespace {
        case "private": true
        case "host": false
        default: surroundings.cgroups.isUnified
        }
    }

    var sysctls: [String: String]? {
        var defaults: [String: String] = [:]
        if specification.network.namespacePath != nil || specification.network.isIsolated == true {
            let lastGroup = specification.users == nil ? UInt32(Int32.max) : UserRange.count - 1
            defaults = ["net.ipv4.ip_unprivileged_port_start": "0", "net.ipv4.ping_group_range": "0 \(lastGroup)"]
        }
        // The runtimes have no other field for it.
        if options.utsMode != "host", let name = specification.domainName { defaults["kernel.domainname"] = name }
        let all = defaults.merging(specification.sysctls) { $1 }
            .filter { !hasForeignNetwork || !UserNamespaceSetup.isOfNetwork(sysctl: $0.key) }
        return all.isEmpty ? nil : all
    }

    // MARK: Limits and devices

    func resources() throws(EngineError) -> RuntimeResources {
        var result = try RuntimeResources(specification.limits, options, on: surroundings.cgroups)
        if specification.limits.processes ?? 0 == 0, let limit = surroundings.reserve?.defaultProcessLimit {
            result.pids = .init(limit: limit)
        }
        if isPrivileged {
            result.devices = [.init(allow: true, access: "rwm")]
            return result
        }
        // The runtime adds those that every container has.
        var rules = [RuntimeResources.Device(allow: false, access: "rwm")]
        for mapping in options.devices ?? [] {
            let permissions = mapping.permissions ?? ""
            for node in try DeviceNode.all(at: mapping.hostPath, as: mapping.hostPath) {
                rules.append(
                    .init(
                        allow: true, type: node.type, major: node.major, minor: node.minor,
                        access: permissions.isEmpty ? "rwm" : permissions))
            }
        }
        do {
            for text in options.deviceRules ?? [] {
                let rule = try DeviceRule(text)
                rules.append(
                    .init(allow: true, type: rule.type, major: rule.major, minor: rule.minor, access: rule.access))
            }
        } catch { throw EngineError(error) }
        result.devices = rules
        return result
    }

    func devices() throws(EngineError) -> [DeviceNode]? {
        var nodes = isPrivileged ? DeviceNode.ofHost() : []
        for mapping in options.devices ?? [] {
            let target = mapping.containerPath.flatMap { $0.isEmpty ? nil : $0 } ?? mapping.hostPath
            let added = try DeviceNode.all(at: mapping.hostPath, as: target)
            let paths = Set(added.map(\.path))
            nodes = nodes.filter { !paths.contains($0.path) } + added
        }
        return nodes.isEmpty ? nil : nodes
    }

    // MARK: Hidden and protected files

    var maskedPaths: [String] { options.maskedPaths ?? (isPrivileged ? [] : Self.usuallyMasked) }
    var readOnlyPaths: [String] { options.readOnlyPaths ?? (isPrivileged ? [] : Self.usuallyReadOnly) }

    /// Files that reveal other containers' work or the machine (Docker 28).
    static let usuallyMasked: [String] = {
        let cpus = "/sys/devices/system/cpu"
        let thermal = ((try? Files.list(cpus)) ?? []).filter { $0.hasPrefix("cpu") }.sorted()
            .map { "\(cpus)/\($0)/thermal_throttle" }.filter(Files.exists)
        return [
            "/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys", "/proc/latency_stats",
            "/proc/sched_debug", "/proc/scsi", "/proc/timer_list", "/proc/timer_stats",
            "/sys/devices/virtual/powercap", "/sys/firmware",
        ] + thermal
    }()

    static let usuallyReadOnly = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"]
}
