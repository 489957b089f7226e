import CLinux
import Engine
import Glibc
import Model
import Platform

/// A folder or single file of this host, as moves, backups and restores handle it. Each change can be repeated after a crash.
///
/// Its work folders are on its file system, so that the data changes places by a rename: beside it, or inside it if it is a mount point.
/// rsync and restic see a single file as the entry `file` of a directory.
struct HostFolder: Sendable {
    /// The names at the top of a folder that are not its data, as patterns of rsync and restic.
    static let leftOut = [FolderContent.workPrefix + "*", FolderContent.lostAndFound]
    private static let fileEntry = "file"

    /// The path that tasks mount.
    let name: String
    /// The same without links.
    let path: String
    /// Nil if nothing is there.
    let kind: FolderKind?
    let loop: EventLoop
    /// Where its work folders are if an operation also replaces a folder that contains it; nil otherwise.
    var outerWorkDirectory: String?

    private var isFile: Bool { kind == .unchangedFile }

    var hasContent: Bool { kind != nil && (try? FolderContent.isEmpty(path)) != true }

    var workDirectory: String { outerWorkDirectory ?? (kind == .mountPoint ? path : Files.parent(of: path)) }

    /// A folder for the work of one operation or backup.
    func workFolder(_ purpose: String) -> String {
        "\(workDirectory)/\(FolderContent.workPrefix)" + VolumeParts.lineage(from: "\(purpose) \(name)").prefix(12)
    }

    // MARK: Reading

    /// A directory with its data. `cleanUp` removes what this has made for a single file.
    func readable(for purpose: String) throws -> String {
        guard kind != nil else { throw EngineError(.notFound, "the node no longer has the directory \(name)") }
        guard isFile else { return path }
        let entry = "\(workFolder(purpose))/\(Self.fileEntry)"
        try Files.createDirectories(workFolder(purpose), mode: 0o700)
        try Files.unlink(entry)
        try checked(link(path, entry), "link", path)
        return workFolder(purpose)
    }

    // MARK: Writing

    /// The directory that collects the data which an operation brings.
    func incoming(for operationID: String) -> String { workFolder(operationID) + "/_data" }

    /// Creates that directory, and the parents of the folder.
    func createIncoming(for operationID: String) throws {
        try Files.createDirectories(Files.parent(of: workFolder(operationID)))
        try Files.createDirectories(incoming(for: operationID), mode: 0o700)
    }

    /// Makes the collected data the folder's content. It never replaces a file.
    func install(from operationID: String, isFile: Bool) async throws {
        try await install(incoming(for: operationID) + (isFile ? "/\(Self.fileEntry)" : ""))
    }

    /// Makes a directory or file on the same file system the folder's content. A mount point leaves that directory behind, empty.
    func install(_ data: String) async throws {
        guard Files.exists(data) else { return }
        if kind == .mountPoint { return try await FolderContent(of: data, loop: loop).move(to: path) }
        // Fails unless the directory is empty.
        rmdir(path)
        try Files.createDirectories(Files.parent(of: path))
        try Self.rename(data, to: path)
    }

    /// The path at which an operation keeps the former content, such as `/srv/db.old-20260102-030405`.
    func asidePath(at time: Timestamp) -> String {
        let suffix = NodeVolume.SetAside.suffix(at: time)
        return kind == .mountPoint ? "\(path)/\(FolderContent.workPrefix)\(suffix)" : "\(path).\(suffix)"
    }

    /// Moves the content to that path.
    func setAside(at time: Timestamp) async throws {
        guard kind == .mountPoint else { return try Self.rename(path, to: asidePath(at: time)) }
        try Files.createDirectories(asidePath(at: time))
        try await FolderContent(of: path, loop: loop).move(to: asidePath(at: time))
    }

    /// Deletes the work folder of an operation or a backup.
    func cleanUp(after purpose: String) async throws { try await Self.delete(workFolder(purpose), loop: loop) }

    static func delete(_ path: String, loop: EventLoop) async throws {
        guard Files.exists(path) else { return }
        try await Program.rm.run("-rf", "--one-file-system", "--", path, loop: loop)
        // Nothing would remove a folder that comes back after a power cut.
        try Files.syncDirectory(Files.parent(of: path))
    }

    private static func rename(_ source: String, to target: String) throws {
        // 1 is RENAME_NOREPLACE.
        guard cl_renameat2(AT_FDCWD, source, AT_FDCWD, target, 1) == 0 else {
            if errno == EEXIST { throw EngineError(.invalid, "\(target) exists already") }
            throw SystemError.last("renameat2", target)
        }
        try Files.syncDirectory(Files.parent(of: target))
    }
}
