import CLinux
import Glibc
import Images
import Platform

/// A container's changes to its image's files, read from the upper directory of its overlay mount.
///
/// Source: moby, pkg/archive/changes.go; kernel, Documentation/filesystems/overlayfs.rst.
struct OverlayChanges {
    /// One changed path (Engine API `FilesystemChange`).
    struct Change: Encodable, Equatable, Sendable {
        enum Kind: Int, Encodable, Sendable {
            case modified = 0
            case added = 1
            case deleted = 2
        }
        var path: String
        var kind: Kind
        enum CodingKeys: String, CodingKey {
            case path = "Path"
            case kind = "Kind"
        }
    }

    /// Files that the runtime makes in every container to mount something there.
    private static let mountPoints: Set<String> = [
        "/dev", "/dev/console", "/dev/mqueue", "/dev/pts", "/dev/shm", "/etc", "/etc/hostname", "/etc/hosts",
        "/etc/resolv.conf",
        "/proc", "/sys", "/run", "/run/secrets", ContainerPaths.mark,
    ]
    /// Changes that are listed.
    private static let limit = 1_000_000

    private var lower: LowerLayers
    private var found: [Change] = []

    /// All changes, sorted by path. Blocks.
    static func list(upper: String, layers: LayerDirectories) throws -> [Change] {
        var changes = OverlayChanges(lower: LowerLayers(layers.links.map { "\(layers.base)/\($0)" }))
        let root = try Files.open(upper, O_RDONLY | O_DIRECTORY)
        try changes.walk(root.rawValue, [], isNew: false)
        return changes.found
    }

    private init(lower: LowerLayers) { self.lower = lower }

    private mutating func walk(_ directory: Int32, _ path: LowerLayers.Path, isNew: Bool) throws {
        for name in try Files.names(in: directory) {
            guard found.count < Self.limit else {
                throw EngineError(.unsupported, "the container has too many changes to list")
            }
            var status = stat()
            guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
            let names = path + [name]
            let below = names.map { "/" + String(decoding: $0.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self) }
                .joined()
            let type = status.st_mode & S_IFMT
            if type == S_IFCHR, status.st_rdev == 0 {
                found.append(Change(path: below, kind: .deleted))
                continue
            }
            let former = isNew ? nil : lower.file(names)?.status
            guard type == S_IFDIR else {
                if former == nil, Self.mountPoints.contains(below), status.st_size == 0 { continue }
                found.append(Change(path: below, kind: former == nil ? .added : .modified))
                continue
            }
            let place = found.count
            let opened = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            guard opened >= 0 else { continue }
            let child = Descriptor(owning: opened)
            // An opaque directory hides the image's: all in it is new.
            var value: UInt8 = 0
            let isOpaque = fgetxattr(opened, "trusted.overlay.opaque", &value, 1) == 1 && value == UInt8(ascii: "y")
            try walk(child.rawValue, names, isNew: isNew || former == nil || isOpaque)
            let hasChanges = found.count > place
            if let former, former.st_mode & S_IFMT == S_IFDIR {
                // Writing below a directory copies it up as it was.
                let isSame =
                    former.st_mode == status.st_mode && former.st_uid == status.st_uid && former.st_gid == status.st_gid
                if hasChanges || !isSame { found.insert(Change(path: below, kind: .modified), at: place) }
            } else if hasChanges || !Self.mountPoints.contains(below) {
                found.insert(Change(path: below, kind: former == nil ? .added : .modified), at: place)
            }
        }
    }
}
