import Glibc
package import Images
package import Platform

/// An overlay file system without a container: image layers below, and a directory for changes above.
package struct TemporaryRoot: Sendable {
    /// Nil if there are no layers.
    package let layers: LayerDirectories?
    private let paths: ContainerPaths

    /// - Parameter folder: an unused path for the mount and its changes. The caller removes it.
    package init(_ layers: LayerDirectories?, in folder: String) {
        self.layers = layers
        paths = ContainerPaths(id: "root", directories: ContainerDirectories(data: folder, run: folder))
    }

    /// The directory that receives the changes.
    package var upper: String { paths.upper }

    /// The merged files, once they are mounted.
    package var path: String { layers == nil ? paths.upper : paths.root }

    /// Mounts the layers. Call it on a thread that ends afterwards, because it changes the working directory.
    package func mount(for users: UserRange? = nil) throws {
        for directory in [paths.upper, paths.work, paths.root] { try Files.createDirectories(directory) }
        chmod(paths.upper, 0o755)
        if let layers { try OverlayMount.mount(layers, paths: paths, users: users) }
    }

    /// Unmounts the layers. The changes stay in `upper`.
    package func unmount() throws { if layers != nil { try Mounts.detach(paths.root) } }

    /// Resolves `user[:group]` by the mounted `/etc/passwd` and `/etc/group`.
    package func owner(_ text: String) throws -> (user: UInt32, group: UInt32) {
        let found = try UserResolver(in: RootDirectory(path: path)).resolve(text)
        return (found.uid, found.gid)
    }
}
