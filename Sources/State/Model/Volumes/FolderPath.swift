import Platform

/// The rules by which a path of a node counts as a place of data, as far as the path alone decides. Its node adds the rest (`FolderKind`).
public enum FolderPath {
    /// Bytes of a folder beyond which it is moved only if a user names it.
    public static let largeSize: Int64 = 20_000_000_000
    /// These and all below them belong to the operating system, to Docker or to Martlet.
    private static let systemTrees = [
        "/run", "/var/run", "/proc", "/sys", "/dev", "/usr", "/lib", "/boot", "/var/log", "/var/lib/docker",
        "/var/lib/containerd", "/var/lib/clusterd",
    ]
    /// These are no data themselves, but their subfolders are.
    private static let systemFolders = ["/", "/etc", "/tmp"]

    /// The system trees in which no container keeps lasting data. Many mount the last three without `:ro`, and only read them.
    private static let treesWithoutData = [
        "/run", "/var/run", "/proc", "/sys", "/dev", "/lib/modules", "/usr/lib/modules", "/usr/share/zoneinfo",
    ]
    /// Desktop systems mount disks here.
    private static let removableMedia = "/run/media"

    /// The path without empty parts, `.` and `..`.
    public static func normalized(_ path: String) -> String {
        var parts: [Substring] = []
        for part in path.split(byte: "/") where !part.isEmpty && part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }

    /// Whether a normalized path is never data.
    public static func isSystem(_ path: String) -> Bool {
        systemFolders.contains(path) || systemTrees.contains { Files.isWithin(path, $0) }
    }

    /// Whether a container could keep lasting data in a directory at this normalized path, even if it belongs to the system.
    public static func mayHoldData(_ path: String) -> Bool {
        Files.isWithin(path, removableMedia) || !treesWithoutData.contains { Files.isWithin(path, $0) }
    }

    /// Whether two paths are equal, or one contains the other.
    public static func overlap(_ one: String, _ other: String) -> Bool {
        Files.isWithin(one, other) || Files.isWithin(other, one)
    }

    /// The outermost of the folders that contains a path; nil if none does.
    public static func root(of path: String, among folders: [String]) -> String? {
        folders.filter { Files.isWithin(path, $0) }.min { $0.utf8.count < $1.utf8.count }
    }
}

extension Mount {
    /// The normalized source of a bind mount that may be data, before placeholders are filled in; nil for other mounts.
    public var folder: String? {
        guard type == .bind, let source, NodeVolume.isFolder(source), !uses(".Task.ID"), !uses(".Task.Name") else {
            return nil
        }
        let path = FolderPath.normalized(source)
        return FolderPath.isSystem(path) ? nil : path
    }

    /// The same, but nil also if it is read-only.
    public var writableFolder: String? { readOnly == true ? nil : folder }

    /// The normalized source of a writable bind mount that belongs to the system and could hold data; nil for other mounts.
    public var writableSystemPath: String? {
        guard type == .bind, readOnly != true, let source, NodeVolume.isFolder(source) else { return nil }
        let path = FolderPath.normalized(source)
        return FolderPath.isSystem(path) && FolderPath.mayHoldData(path) ? path : nil
    }

    /// The folder that a volume with the option `o=bind` stands for; nil for other mounts.
    public var boundFolder: String? {
        guard let options = volumeOptions?.driverConfig?.options, let device = options["device"],
            options["o"]?.split(byte: ",").contains(where: { $0 == "bind" || $0 == "rbind" }) == true
        else { return nil }
        return FolderPath.normalized(device)
    }
}
