import Platform

/// Mounts of a container, in the order in which the runtime makes them.
extension RuntimeConfigurationBuilder {
    typealias Mount = RuntimeConfiguration.Mount

    /// The system's own mounts first, unless users put something else there; then all others, parents before children.
    func mounts() throws(EngineError) -> [Mount] {
        var wanted: [Mount] = []
        for (place, mount) in specification.mounts.enumerated() {
            var requested = try self.mount(mount)
            if mount.volume?.subpath != nil || specification.mapsOwners(of: mount) {
                requested.source = paths.part(place)
            }
            wanted.append(requested)
        }
        let taken = Set(wanted.map(\.destination))
        wanted = networkFiles.filter { !taken.contains($0.destination) } + wanted + fileMounts
        if coversTemporaryFolder, !taken.contains("/tmp") {
            // Files in that tmpfs would be lost to builds and `cp`. runsc omits it if /tmp is listed, and skips an unknown type.
            wanted.append(Mount(destination: "/tmp", type: "unchanged", source: "none", options: []))
        }
        let system = try systemMounts().filter { mount in
            !taken.contains(mount.destination) && !(taken.contains("/dev") && mount.destination.hasPrefix("/dev/"))
        }
        return system + Self.parentsFirst(wanted)
    }

    /// Sorted by the number of directories on the way; mounts of one depth stay in their order.
    static func parentsFirst(_ mounts: [Mount]) -> [Mount] {
        mounts.enumerated().map {
            ($0.offset, $0.element.destination.utf8.split(separator: UInt8(ascii: "/")).count, $0.element)
        }
        .sorted { ($0.1, $0.0) < ($1.1, $1.0) }.map(\.2)
    }

    private var networkFiles: [Mount] {
        [(paths.hosts, "hosts"), (paths.hostname, "hostname"), (paths.resolver, "resolv.conf")].map { file, target in
            Mount(
                destination: "/etc/\(target)", type: "bind", source: file,
                options: ["rbind", "rprivate"] + (specification.isRootReadOnly ? ["ro"] : []))
        }
    }

    /// Secrets and configs, each for itself: the container sees nothing of the tmpfs that they are on. A config may be a script.
    private var fileMounts: [Mount] {
        let files = ContainerFiles(path: paths.files)
        return specification.files.enumerated().compactMap { place, file in
            guard let path = file.path else { return nil }
            let options = ["bind", "rprivate", "ro", "nosuid", "nodev"] + (file.mayExecute ? [] : ["noexec"])
            let destination = file.isRenewable == true ? Files.parent(of: path) : path
            return .init(destination: destination, type: "bind", source: files.source(of: place), options: options)
        }
    }

    private func mount(_ mount: ContainerMount) throws(EngineError) -> Mount {
        guard mount.target.hasPrefix("/") else {
            throw EngineError(
                .invalid, "invalid mount target \"\(mount.target.prefix(200))\": it must be an absolute path")
        }
        switch mount.type {
        case "bind":
            guard let source = mount.source, source.hasPrefix("/") else {
                throw EngineError(
                    .invalid, "invalid bind mount source for \(mount.target): it must be an absolute path")
            }
            return bind(mount, source)
        case "volume":
            guard let path = mount.volume?.path else {
                throw EngineError(.unsupported, "the volume \(mount.source ?? "") is not available on this node")
            }
            return bind(mount, path)
        case "image":
            guard let path = mount.image?.path else {
                throw EngineError(.invalid, "the mount at \(mount.target) names no files of an image")
            }
            return Mount(
                destination: mount.target, type: "bind", source: path,
                options: ["bind", "rprivate", "ro", "nosuid", "nodev"])
        case "tmpfs": return temporary(mount)
        case let other:
            throw EngineError(.unsupported, "mounts of type \(other.prefix(40)) are not supported by this node")
        }
    }

    private func bind(_ mount: ContainerMount, _ source: String) -> Mount {
        var options = [mount.isNonRecursive == true ? "bind" : "rbind", mount.propagation ?? "rprivate"]
        if mount.isReadOnly {
            options.append("ro")
            if hasRecursiveReadOnly, mount.keepsSubmountsWritable != true, mayHaveSubmounts(mount, source) {
                options.append("rro")
            }
        }
        return Mount(destination: mount.target, type: "bind", source: source, options: options)
    }

    /// Whether other mounts can lie below this one. Only then `rro` is needed, and crun refuses it for anything but a directory.
    private func mayHaveSubmounts(_ mount: ContainerMount, _ source: String) -> Bool {
        guard mount.isNonRecursive != true, mount.volume?.subpath == nil else { return false }
        // A missing source becomes a directory when the container starts.
        return Files.isDirectory(source) || !Files.exists(source)
    }

    private func temporary(_ mount: ContainerMount) -> Mount {
        let given = mount.tmpfsOptions ?? []
        // crun keeps `noexec` even if `exec` follows it, so a default that the user overrides is left out.
        var options = ["suid", "dev", "exec"].filter { !given.contains($0) }.map { "no" + $0 }
        if mount.isReadOnly { options.append("ro") }
        if let size = mount.sizeBytes, size > 0 { options.append("size=\(size)") }
        if let mode = mount.mode { options.append("mode=" + String(mode, radix: 8)) }
        return Mount(destination: mount.target, type: "tmpfs", source: "tmpfs", options: options + given)
    }

    /// Propagation that the container's root directory needs so that its binds can send or get mounts; nil is private.
    var rootPropagation: String? {
        let wanted = specification.mounts.compactMap(\.propagation)
        if wanted.contains(where: { $0.hasSuffix("shared") }) { return "rshared" }
        return wanted.contains { $0.hasSuffix("slave") } ? "rslave" : nil
    }
}
