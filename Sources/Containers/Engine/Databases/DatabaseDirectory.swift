import Model
import Platform

/// A directory in a volume or bind mount in which a database server keeps its files.
struct DatabaseDirectory: Codable, Sendable, Equatable {
    /// The name of the volume, or the source of the bind mount.
    var source: String
    /// The part of the volume that is mounted; empty for the whole.
    var subpath: [String] = []
    /// The path of the mount in the container.
    var target: String
    /// The directory's path below the mount.
    var rest: [String] = []
    var isAnonymous = false
    /// The operation that had brought the files to this node when the database last ran, here or elsewhere. A restore changes it.
    var arrivedBy: String?

    /// Its path below the source.
    var path: [String] { subpath + rest }
    /// Its source and the path below that.
    var fullPath: String { ([source] + path).joined(separator: "/") }
    var isBind: Bool { NodeVolume.isFolder(source) }

    /// Its name in messages and in `volume replace`.
    func name(withPath: Bool) -> String {
        ([isAnonymous ? String(source.prefix(12)) : source] + (withPath ? path : [])).joined(separator: "/")
    }

    /// Whether a user means this directory by a name.
    func isNamed(_ given: String, withPath: Bool) -> Bool {
        given == name(withPath: withPath) || given == ([source] + (withPath ? path : [])).joined(separator: "/")
    }

    /// Whether both have the same source and path, wherever they are mounted.
    func isSame(as other: DatabaseDirectory) -> Bool { source == other.source && path == other.path }
}

extension DatabaseDirectory {
    /// The directory at a path of a container; nil unless that is in a writable volume or bind mount.
    init?(at path: String, among mounts: [ContainerMount]) {
        let around = mounts.filter { Files.isWithin(path, FolderPath.normalized($0.target)) }
        guard let mount = around.max(by: { $0.target.utf8.count < $1.target.utf8.count }), !mount.isReadOnly,
            let source = mount.type == "bind" ? mount.source.map(FolderPath.normalized) : mount.volumeName
        else { return nil }
        let parts = { (path: String) in FolderPath.normalized(path).split(byte: "/").map(String.init) }
        self.init(
            source: source, subpath: parts(mount.volume?.subpath ?? ""), target: mount.target,
            rest: Array(parts(path).dropFirst(parts(mount.target).count)),
            isAnonymous: mount.volume?.isAnonymous == true)
    }
}
