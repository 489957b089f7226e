import CLinux
import Engine
import Glibc
import Model
import Platform

/// Rearranges the fetched files of a backup for a service whose mount had or has a subpath. They are not yet a volume's data, so no
/// container can change them meanwhile.
struct SubpathRestore: Sendable {
    let subpaths: VolumeOperation.Subpaths
    /// The directory with the fetched files.
    let directory: String
    let loop: EventLoop

    /// Holds the restored files between `select` and `merge`.
    private var selected: String { "\(directory)/\(FolderContent.workPrefix)selected" }

    /// Whether `merge` has yet to add the rest of the volume.
    var needsMerge: Bool { Files.exists(selected) }

    /// Drops the files that the service did not mount at the time of the backup.
    func select() async throws {
        let all = "\(directory)/\(FolderContent.workPrefix)fetched"
        try Files.createDirectories(all, mode: 0o700)
        try await FolderContent(of: directory, loop: loop).move(to: all)
        let source = try Self.path(of: subpaths.saved, in: all, createsParents: false)
        if subpaths.current.isEmpty {
            try Self.requireDirectory(source, named: subpaths.saved)
            try await FolderContent(of: source, loop: loop).move(to: directory)
        } else {
            try Files.rename(source, to: selected)
        }
        try await HostFolder.delete(all, loop: loop)
    }

    /// Adds a copy of the volume's other files, so that the result can replace its data as a whole. Can be repeated after a crash.
    func merge(with volume: String) async throws {
        try await FolderContent(of: directory, loop: loop).fill(from: volume)
        let target = try Self.path(of: subpaths.current, in: directory, createsParents: true)
        try await Program.rm.run("-rf", "--one-file-system", "--", target, loop: loop)
        try Files.rename(selected, to: target)
        try await FileSystem(path: directory).sync()
    }

    /// The path of an entry below a directory. None of its parents is a symbolic link, which could lead to the host's files.
    private static func path(of subpath: String, in top: String, createsParents: Bool) throws -> String {
        let names = subpath.split(byte: "/").filter { $0 != "." }
        guard !names.contains(".."), !names.isEmpty || subpath.isEmpty else {
            throw EngineError(.invalid, "invalid subpath '\(subpath)'")
        }
        var path = top
        for name in names {
            if createsParents { mkdir(path, 0o755) }
            try requireDirectory(path, named: subpath)
            path += "/\(name)"
        }
        return path
    }

    private static func requireDirectory(_ path: String, named subpath: String) throws(EngineError) {
        var status = stat()
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
            throw EngineError(
                .invalid,
                "the subpath '\(subpath)' is missing, or leads through a file or a symbolic link. "
                    + "'clusterctl backup restore --as' restores the backup under a new name")
        }
    }
}
