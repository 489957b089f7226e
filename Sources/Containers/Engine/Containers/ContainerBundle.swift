import Glibc
import Images
import Platform

/// A container's files on disk before its runtime is called: the mounted root file system, `config.json`, and the files
/// that are mounted over those of the image. All calls block.
struct ContainerBundle: Sendable {
    let specification: ContainerSpecification
    let image: ImageConfiguration
    let layers: LayerDirectories
    let paths: ContainerPaths
    let cgroupPath: String
    let surroundings: ContainerSurroundings
    let runtime: OCIRuntime

    /// Makes the folders and mounts the root of a new container; with its files, unless its network is known only when it starts.
    /// On a thread of its own: see `OverlayMount.mount`.
    func prepare(withFiles: Bool = true) throws {
        for directory in [paths.bundle, paths.root, paths.upper, paths.work, paths.persistDirectory] {
            try Files.createDirectories(directory)
        }
        // The container's root directory is the upper one: others than root must be able to enter it.
        chmod(paths.upper, 0o755)
        if specification.users != nil { chmod(paths.bundle, 0o711) }
        do {
            try Files.write(paths.upper + ContainerPaths.mark, [], mode: 0o755)
            try OverlayMount.mount(layers, paths: paths, users: specification.users)
            if withFiles { return try writeFiles() }
            // Files may be copied there before the start, which reports a path that cannot be a folder.
            try specification.users?.ownNewFiles()
            try? RootDirectory(path: paths.root).makeDirectory(
                RuntimeConfigurationBuilder.workingDirectory(of: specification, image))
        } catch {
            try? Mounts.detach(paths.root)
            try? Mounts.detach(paths.sharedMemory)
            try? removeTree(paths.bundle)
            try? removeTree(paths.persistDirectory)
            throw error
        }
    }

    /// Gets a container ready that was here before: mounts its root unless it is mounted, and writes its files anew. What the
    /// container has written stays. On a thread of its own.
    func renew(withFiles: Bool = true) throws {
        for directory in [paths.root, paths.work, paths.persistDirectory] { try Files.createDirectories(directory) }
        if try !Mounts.below(paths.bundle).contains(paths.root) {
            try OverlayMount.mount(layers, paths: paths, users: specification.users)
        }
        if withFiles { try writeFiles() }
    }

    private func writeFiles() throws {
        try specification.users?.ownNewFiles()
        let root = try RootDirectory(path: paths.root)
        let users = try UserResolver(in: root)
        let builder = RuntimeConfigurationBuilder(
            specification: specification, image: image, paths: paths, cgroupPath: cgroupPath,
            surroundings: surroundings, hasRecursiveReadOnly: runtime.hasRecursiveReadOnly,
            needsHooksToRead: runtime.needsHooksToRead, inheritsNetwork: runtime.inheritsNetwork(of: specification),
            coversTemporaryFolder: !runtime.sharesKernel,
            users: users)
        do {
            try root.makeDirectory(builder.workingDirectory)
        } catch let error as SystemError where error.errno == ENOTDIR {
            throw EngineError(.invalid, "the working directory \(builder.workingDirectory) is not a directory")
        }
        if builder.sharesMemory {
            try SharedMemory(path: paths.sharedMemory).mount(bytes: builder.sharedMemoryBytes)
        }

        let hosts = Self.hosts(
            specification.network,
            ContainerEngine.hosts(specification.hosts, gateway: specification.network.gateway ?? .loopback))
        for (path, text) in [
            (paths.hostname, builder.hostname + "\n"), (paths.hosts, hosts),
            (paths.resolver, specification.network.resolverConfiguration),
        ] {
            try Files.write(path, Array(text.utf8))
            // Every user of the container reads them, whatever the daemon's umask is.
            try checked(chmod(path, 0o644), "chmod", path)
        }
        // The runtime and `exec` trust this file, so the container's root must not own it.
        if specification.users != nil { try UserRange(root: 0).ownNewFiles() }
        // The last run may have left a link to its secrets.
        try? Files.unlink(paths.configuration)
        try Files.write(paths.configuration, try JSON.encode(builder.build()), mode: 0o600)
    }

    /// The network's lines and those that users give (`IP name [alias...]`).
    static func hosts(_ network: ContainerNetwork, _ lines: [String]) -> String {
        var text = network.hosts
        if !text.isEmpty, !text.hasSuffix("\n") { text += "\n" }
        // Records of earlier versions may have line breaks in them.
        for line in lines { text += Terminal.harmless(line) + "\n" }
        return text
    }
}
