import CLinux
import Glibc
import Images
import Platform

/// Copies what an image has at a volume's place into the volume, if that is empty. Blocks; the caller holds the volume's name.
///
/// A folder on this disk is filled by way of a copy beside it, which is moved in when it is complete. Should the daemon end meanwhile,
/// the next one to fill it finishes the move or begins anew, and never deletes what is in the volume.
struct VolumeFilling {
    /// Where the volume is.
    let volume: String
    /// Where copies are made, on the same file system; nil copies into the volume itself.
    let scratchDirectory: String?

    private var incomplete: String? { scratchDirectory.map { $0 + "/copying" } }
    private var complete: String? { scratchDirectory.map { $0 + "/copied" } }

    /// - Parameter path: the volume's place in the container whose root directory that is.
    func fill(from root: borrowing RootDirectory, _ path: String) throws {
        if let complete, Files.exists(complete) { return try moveIn(complete) }
        guard try Files.list(volume).isEmpty else { return }
        guard let source = try root.openDirectory(path) else { return }
        guard let incomplete, let complete else {
            return try Self.copy(source.rawValue, to: volume)
        }
        try removeTree(incomplete)
        try Files.createDirectories(incomplete, mode: 0o700)
        do {
            try Self.copy(source.rawValue, to: incomplete)
            try Files.rename(incomplete, to: complete)
        } catch {
            try? removeTree(incomplete)
            throw error
        }
        try moveIn(complete)
    }

    /// Copies what is in a directory, and its own owner, mode and times.
    private static func copy(_ source: Int32, to path: String) throws {
        // Another node may be writing to the same volume.
        try TreeMerge(into: try FileTree(path), .init(replaces: false)).copy(source, to: [])
        let target = try Files.open(path, O_RDONLY | O_DIRECTORY)
        try FileAttributes.copy(from: source, to: target.rawValue)
        var status = stat()
        try checked(fstat(source, &status), "fstat", path)
        futimens(target.rawValue, [status.st_atim, status.st_mtim])
    }

    private func moveIn(_ copy: String) throws {
        let from = try Files.open(copy, O_RDONLY | O_DIRECTORY)
        let to = try Files.open(volume, O_RDONLY | O_DIRECTORY)
        var status = stat()
        try checked(fstat(from.rawValue, &status), "fstat", copy)
        for name in try Files.names(in: from.rawValue) {
            // 1 is RENAME_NOREPLACE: somebody may have written there meanwhile.
            if cl_renameat2(from.rawValue, name, to.rawValue, name, 1) != 0, errno != EEXIST {
                throw SystemError.last("renameat2", volume)
            }
        }
        try checked(fchown(to.rawValue, status.st_uid, status.st_gid), "fchown", volume)
        try checked(fchmod(to.rawValue, status.st_mode & 0o7777), "fchmod", volume)
        futimens(to.rawValue, [status.st_atim, status.st_mtim])
        try removeTree(copy)
    }
}
