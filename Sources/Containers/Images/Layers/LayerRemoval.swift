import CArchive
import Glibc
import Platform

/// Removes the files of layers by several threads.
///
/// A file system that is mounted with `discard` may tell the disk of each file's blocks before unlink(2) returns. That takes some
/// milliseconds, and an image has 10,000 files and more.
struct LayerRemoval: Sendable {
    private static let width = 8

    /// Directories with the files of a layer each.
    let paths: [String]

    func run() async throws {
        guard !paths.isEmpty else { return }
        await withTaskGroup(of: Void.self) { group in
            for share in 0..<Self.width {
                group.addTask {
                    // What one leaves is met again below.
                    try? await runOnThread(named: "image-sweep") {
                        for path in paths { try Self.removeFiles(AT_FDCWD, path.utf8CString.map { $0 }, share) }
                    }
                }
            }
        }
        try await runOnThread(named: "image-sweep") { for path in paths { try removeTree(path) } }
    }

    /// Removes a share of the files below a directory, by their names. Links are not followed.
    private static func removeFiles(_ parent: Int32, _ name: [CChar], _ share: Int) throws {
        let opened = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        // No directory, or another thread was here before.
        guard opened >= 0 else { return }
        let directory = Descriptor(owning: opened)
        for name in try Files.names(in: directory.rawValue) {
            var status = stat()
            guard fstatat(directory.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
            if status.st_mode & S_IFMT == S_IFDIR {
                try removeFiles(directory.rawValue, name, share)
            } else if name.reduce(0, { $0 + Int(UInt8(bitPattern: $1)) }) % width == share {
                unlinkat(directory.rawValue, name, 0)
            }
        }
    }
}
