import Platform

/// Resolves the settings that name another container of the project: `network_mode: container:` and `volumes_from`.
///
/// Entries that it cannot resolve stay, and `ServiceConversion` reports them.
struct ContainerReferences {
    /// Limits a chain of `volumes_from`, and ends a circle.
    private static let deepest = 16

    private(set) var project: Setting
    private(set) var notices: [Notice] = []
    /// The services by the names that Docker Compose gives their containers.
    private var keys: [String: String] = [:]
    private var resolved: Set<String> = []

    init(in project: Setting, stack: String) throws(ComposeError) {
        self.project = project
        let services = project["services"]?.fields?.entries ?? []
        for (key, service) in services { keys[service["container_name"]?.text ?? "\(stack)-\(key)-1"] = key }
        for (key, _) in services { try resolve(key, depth: 0) }
    }

    private func key(ofContainer reference: String) -> String? {
        reference.after(bytes: "container:").flatMap { keys[String($0)] }
    }

    private mutating func resolve(_ name: String, depth: Int) throws(ComposeError) {
        guard var service = project["services"]?[name], service["network_mode"] ?? service["volumes_from"] != nil,
            !resolved.contains(name)
        else { return }
        if let mode = service["network_mode"], let main = key(ofContainer: mode.text ?? "") {
            service.set("network_mode", Setting("service:\(main)", at: mode.place))
        }
        // The service's own mount wins at a path, and then that of the last entry.
        for entry in (service["volumes_from"]?.list ?? []).reversed() {
            guard depth < Self.deepest else {
                throw ComposeError("services.\(name).volumes_from leads back to the service itself", at: entry.place)
            }
            let text = entry.text ?? ""
            let reference = text.hasSuffix(":ro") || text.hasSuffix(":rw") ? String(text.dropLast(3)) : text
            let source = key(ofContainer: reference) ?? reference
            try resolve(source, depth: depth + 1)
            guard let mounts = project["services"]?[source]?["volumes"]?.list,
                Self.inherit(mounts, isReadOnly: text.hasSuffix(":ro"), in: &service)
            else { continue }
            service.keep("volumes_from", where: { $0.text != text })
            // The source starts first, so that its image fills new volumes.
            service.edit("depends_on", creating: true) { $0.edit(source, creating: true) { _ in } }
            notices.append(
                Notice(
                    "it shares the 'volumes' of the file, but no VOLUME that only the image declares",
                    subject: "service \(name)", key: "volumes_from", at: entry.place))
        }
        resolved.insert(name)
        project.edit("services") { $0.set(name, service) }
    }

    /// Adds the mounts at the paths that a service does not use yet.
    ///
    /// - Returns: false if one of them is an anonymous volume, which belongs to its own task.
    private static func inherit(_ mounts: [Setting], isReadOnly: Bool, in service: inout Setting) -> Bool {
        var own = service["volumes"]?.list ?? []
        let taken = Set(own.map { $0["target"]?.text })
        let wanted = mounts.filter { $0["type"]?.text != "tmpfs" && !taken.contains($0["target"]?.text) }
        for var mount in wanted where mount["source"] != nil {
            if isReadOnly { mount.set("read_only", Setting("true", at: mount.place)) }
            own.append(mount)
        }
        service.set("volumes", Setting(.list(own), at: service.place))
        return wanted.allSatisfy { $0["source"] != nil }
    }
}
