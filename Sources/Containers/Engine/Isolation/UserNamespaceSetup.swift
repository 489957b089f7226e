import CLinux
import DockerAPI
import Glibc
import Platform

/// The part of a start that a runtime cannot do from inside a user namespace. All calls block.
///
/// The mounts lie in `ContainerPaths.parts`, and are removed from the host once the runtime has bound them.
struct UserNamespaceSetup: Sendable {
    let container: ContainerSpecification
    let users: UserRange
    let paths: ContainerPaths

    func run() throws {
        // Only the container's root may pass through to the mapped volumes.
        try Files.createDirectories(paths.parts)
        try checked(chown(paths.parts, 0, users.root), "chown", paths.parts)
        try checked(chmod(paths.parts, 0o710), "chmod", paths.parts)
        for (place, mount) in container.mounts.enumerated() where container.mapsOwners(of: mount) {
            let target = paths.part(place)
            guard let source = mount.volume?.subpath == nil ? mount.hostPath : target else { continue }
            try Mounts.attach(mapped(source, for: mount), at: target)
        }
        guard let network = container.network.namespacePath else { return }
        // The network namespace belongs to the host, so the container's root has no rights in it.
        try NetworkNamespace.open(network).run {
            for (name, value) in container.sysctls where Self.isOfNetwork(sysctl: name) {
                try Files.writeControl("/proc/sys/" + name.split(byte: ".").joined(separator: "/"), value)
            }
            try Files.createDirectories(paths.system)
            let flags = UInt(MS_RDONLY) | UInt(MS_NOSUID) | UInt(MS_NODEV) | UInt(MS_NOEXEC)
            try checked(cl_mount("sysfs", paths.system, "sysfs", flags, nil), "mount", paths.system)
        }
    }

    static func isOfNetwork(sysctl name: String) -> Bool { name.hasPrefix(bytes: "net.") }

    private func mapped(_ source: String, for mount: ContainerMount) throws -> Descriptor {
        // The overlays that a build mounts have mapped layers already.
        var status = stat()
        if mount.type == "bind", stat(source, &status) == 0, users.contains(status.st_uid) {
            return Descriptor(owning: try checked(cl_clone_mount(source), "open_tree", source))
        }
        return try users.mappedMount(of: source, for: mount.target)
    }
}

extension UserRange {
    /// `mappedMount(of:)` with an error for the user of a container.
    func mappedMount(of source: String, for target: String) throws -> Descriptor {
        do { return try mappedMount(of: source) } catch {
            guard error.errno == EINVAL else { throw error }
            throw EngineError(
                .unsupported,
                "the file system of \(target) cannot map owners for a user namespace. Use a local volume, or set the label "
                    + "\(Isolation.userNamespaceLabel)=host")
        }
    }
}

extension ContainerSpecification {
    /// Nil without a user namespace.
    var users: UserRange? { userMapping?.range }

    /// Whether the container sees the owners on disk as its own users. Paths of the host keep the host's owners, or the container's
    /// root would own the files of the host's root.
    func mapsOwners(of mount: ContainerMount) -> Bool {
        users != nil && mount.type != "tmpfs" && (mount.type != "bind" || standalone?.isTemporary == true)
    }
}

extension ContainerMount {
    /// The path of the bind, the whole volume or the image's files.
    var hostPath: String? { type == "bind" ? source : volume?.path ?? image?.path }
}
