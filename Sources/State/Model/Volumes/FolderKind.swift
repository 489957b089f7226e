/// What a node has found at the source of a bind mount.
public enum FolderKind: String, Codable, Sendable {
    case directory
    /// A directory that is the root of a file system, so that it cannot be renamed.
    case mountPoint = "mount-point"
    /// A single file that a task has changed.
    case file
    /// A single file that tasks have only read.
    case unchangedFile = "unchanged-file"
    /// It is on a network file system, or below a `shared-path` of the node.
    case shared
    /// A socket, a device, or a part of the operating system.
    case system

    /// Whether it binds slots to its node, and is saved by backups.
    public var isData: Bool { self == .directory || self == .mountPoint || self == .file }
}

extension NodeVolume {
    /// The description of a folder or file of a node. Its name is its path, and `mounting` is set unless it is data.
    public init(folder path: String, _ kind: FolderKind) {
        self.init(name: path, mounting: kind.isData ? nil : kind.rawValue)
        folderKind = kind
    }

    /// Whether it is a folder or file of the node that tasks mount by its path. No volume has a name that begins with a slash.
    public var isFolder: Bool { Self.isFolder(name) }

    /// The same for a name.
    public static func isFolder(_ name: String) -> Bool { name.utf8.first == UInt8(ascii: "/") }
}
