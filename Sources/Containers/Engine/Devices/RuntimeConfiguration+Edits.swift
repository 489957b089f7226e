import Platform

extension RuntimeConfiguration {
    /// Gives the container a device as its vendor describes it. Blocks: it looks at files of the host.
    ///
    /// - Parameter file: has the description; for errors.
    mutating func apply(_ edits: ContainerEdits, from file: String) throws(EngineError) {
        process.env = ProcessEnvironment.merged(process.env + edits.environment)
        for node in edits.nodes {
            let device = try DeviceNode(node, for: process.user, from: file)
            linux.devices = (linux.devices ?? []).filter { $0.path != device.path } + [device]
            // Processes need no permission for a pipe.
            if device.type != "p", !node.access.isEmpty {
                allow(
                    .init(
                        allow: true, type: device.type, major: device.major, minor: device.minor, access: node.access))
            }
        }
        for rule in edits.rules { allow(rule) }
        for mount in edits.mounts where mount.isBind { try require(mount.source, "mounts", file) }
        if !edits.mounts.isEmpty {
            let added = edits.mounts.map(\.configuration)
            let places = Set(added.map(\.destination))
            mounts = RuntimeConfigurationBuilder.parentsFirst(
                mounts.filter { !places.contains($0.destination) } + added)
        }
        for hook in edits.hooks {
            // This one is a program of the container.
            if hook.event != "startContainer" { try require(hook.program.path, "runs", file) }
            var all = hooks ?? [:]
            all[hook.event, default: []].append(hook.program)
            hooks = all
        }
        let groups = edits.groups.filter { $0 != 0 }
        if !groups.isEmpty { process.user.additionalGids = Set((process.user.additionalGids ?? []) + groups).sorted() }
    }

    private mutating func allow(_ rule: RuntimeResources.Device) {
        linux.resources.devices = (linux.resources.devices ?? []) + [rule]
    }

    /// A driver that was updated may have taken files away that a description still names.
    private func require(_ path: String, _ use: String, _ file: String) throws(EngineError) {
        guard !Files.exists(path) else { return }
        throw EngineError(
            .invalid,
            "\(file) \(use) \(path.prefix(400)), which is not on this node. Write the file again with the vendor's program"
        )
    }
}

extension ContainerEdits.Mount {
    /// Whether it shows something of the host, which it does unless it names a file system.
    var isBind: Bool { hasBindOption || [nil, "bind", "none"].contains(type) }

    private var hasBindOption: Bool { options.contains("bind") || options.contains("rbind") }

    fileprivate var configuration: RuntimeConfiguration.Mount {
        .init(
            destination: target, type: isBind ? "bind" : type ?? "bind", source: source,
            options: isBind && !hasBindOption ? ["rbind"] + options : options)
    }
}

extension DeviceNode {
    /// The device of a description. What that leaves out is as on the host; the user of the container owns it.
    init(
        _ node: ContainerEdits.Node, for user: RuntimeConfiguration.Process.User, from file: String
    ) throws(EngineError) {
        var (type, major, minor) = (node.type, node.major ?? 0, node.minor ?? 0)
        if type != "p", type == nil || major == 0 {
            let path = node.hostPath ?? node.path
            guard let host = DeviceNode(path, as: node.path) else {
                throw EngineError(.invalid, "\(file) has the device \(path.prefix(400)), which is not on this node")
            }
            guard type == nil || type == host.type else {
                throw EngineError(
                    .invalid, "\(file): \(path.prefix(400)) is a device of type \(host.type), not \(type ?? "")")
            }
            type = host.type
            if major == 0 { (major, minor) = (host.major, host.minor) }
        }
        self.type = type ?? "c"
        path = node.path
        self.major = major
        self.minor = minor
        fileMode = node.mode ?? 0o666
        uid = node.userID ?? user.uid
        gid = node.groupID ?? user.gid
    }
}
