import CLinux
import Glibc
import Images
import Model
import Platform

/// An extended attribute on the top directory of a mount, which says that a first start has not finished there. All calls block.
///
/// It survives a power cut, follows the directory when that is renamed, moved or saved, and ends with it. A file would not do:
/// PostgreSQL initializes only a directory without entries. Containers cannot see attributes of the namespace `trusted`.
enum FirstStartMark: Codable, Sendable, Equatable {
    /// - Parameter kept: the hidden entries and links that the directory had before.
    case begun(taskID: String, service: String, kept: [String])
    /// A task has become healthy without writing here, so the directory needs no initialization.
    case unused

    private static let attribute = "trusted.martlet.first-start"
    private static let sizeLimit = 4_096

    /// Nil if the directory has none.
    init?(of directory: String) {
        var bytes = [UInt8](repeating: 0, count: Self.sizeLimit)
        let count = getxattr(directory, Self.attribute, &bytes, Self.sizeLimit)
        guard count > 0, let mark = try? JSON.decode(Self.self, from: Array(bytes.prefix(count))) else { return nil }
        self = mark
    }

    /// The mark for a task that is about to start in a directory without files.
    static func beginning(in directory: String, taskID: String, service: String) throws -> FirstStartMark {
        let kept = try Files.list(directory).filter { name in
            var status = stat()
            let isLink = lstat("\(directory)/\(name)", &status) == 0 && status.st_mode & S_IFMT == S_IFLNK
            return FolderContent.isData(name) && (isLink || name.hasPrefix(bytes: "."))
        }
        return .begun(taskID: taskID, service: service, kept: kept.sorted())
    }

    /// Sets the mark durably.
    func write(to directory: String) throws {
        let bytes = try JSON.encode(self)
        try checked(setxattr(directory, Self.attribute, bytes, bytes.count, 0), "setxattr", directory)
        try Files.syncDirectory(directory)
    }

    /// Removes the mark durably, if there is one.
    static func remove(from directory: String) throws {
        if removexattr(directory, attribute) == 0 { try Files.syncDirectory(directory) }
    }

    /// Ends the mark of a first start that has succeeded, once its files are on the disk. Scripts of images do not sync what they write.
    static func finish(in directory: String) throws {
        if try EmptyVolumes.hasNoFiles(at: directory) { return try unused.write(to: directory) }
        if case .begun? = FirstStartMark(of: directory) {
            let top = try Files.open(directory, O_RDONLY | O_DIRECTORY)
            // The error may be that of any file on the disk. A mark that stayed would later offer to discard real data.
            _ = cl_syncfs(top.rawValue)
        }
        try remove(from: directory)
    }

    /// Deletes what a failed first start has written, and then its mark.
    static func discardFiles(in directory: String, keeping kept: [String]) throws {
        for name in try Files.list(directory) where FolderContent.isData(name) && !kept.contains(name) {
            try Files.remove("\(directory)/\(name)")
        }
        try remove(from: directory)
    }
}
