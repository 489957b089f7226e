import CLinux
import Glibc
import Model
import Platform

/// Applies the difference between two versions of a project's directory to its volume: a three-way merge of whole
/// files.
///
/// A file that a container has created or changed is never replaced or removed. Each step is atomic and can be
/// repeated. All calls block.
struct SeedMerge: Sendable {
    /// The project's files that the volume last got. Stored beside the volume's data.
    private struct Record: Codable {
        /// The seed's layer; nil while there are conflicts.
        var layer: String?
        var files: FileManifest
    }

    private static let recordBytes = 256 << 20
    private static let temporaryName = Array(".martlet-update".utf8CString)

    /// Where the volume is.
    let volume: String
    /// The directory with the seed's files.
    let source: String
    /// The path of the `Record`.
    let record: String

    /// - Parameters:
    ///   - writes: see `VolumeSeed.updates`. Without it, the versions are only compared.
    ///   - assumed: returns the files that a volume without a record was filled with.
    /// - Returns: the value of `Label.outdated`; nil if the volume has all of the project's changes.
    func run(writes: Bool, assumed: () throws -> FileManifest) throws -> String? {
        let stored = try? JSON.decode(Record.self, from: Files.read(record, limit: Self.recordBytes))
        if stored?.layer == source { return nil }
        var known = try stored?.files ?? assumed()
        let wanted = try FileManifest(at: source)
        var problem: String?
        if writes {
            problem = try merge(&known, with: wanted).first.map { String(decoding: $0.prefix(200), as: UTF8.self) }
        } else if known.contentDigest != wanted.contentDigest {
            problem = VolumeLabel.wholeSeed
        }
        try Files.replace(record, with: JSON.encode(Record(layer: problem == nil ? source : nil, files: known)))
        return problem
    }

    /// - Returns: the paths that both the project and a container have changed. `known` keeps their previous entries.
    private func merge(_ known: inout FileManifest, with wanted: FileManifest) throws -> [[UInt8]] {
        let tree = try FileTree(volume)
        for path in known.paths.reversed() where wanted.entries[path]?.type != known.entries[path]?.type {
            if let old = known.entries.removeValue(forKey: path) { try remove(path, ifItIs: old, in: tree) }
        }
        var conflicts: [[UInt8]] = []
        for path in wanted.paths where wanted.entries[path] != known.entries[path] {
            guard let new = wanted.entries[path] else { continue }
            if try update(path, from: known.entries[path], to: new, in: tree) {
                known.entries[path] = new
            } else {
                conflicts.append(path)
            }
        }
        // The record must not reach the disk before the files.
        let top = try Files.open(volume, O_RDONLY | O_DIRECTORY)
        try checked(cl_syncfs(top.rawValue), "syncfs", volume)
        _ = consume top
        return conflicts
    }

    private func remove(_ path: [UInt8], ifItIs old: FileManifest.Entry, in tree: borrowing FileTree) throws {
        let names = FileTree.names(path)
        guard let name = names.last, let parent = try tree.find(names.dropLast(), O_RDONLY | O_DIRECTORY) else {
            return
        }
        if old.hasSameContent(as: try FileManifest.Entry(named: name, in: parent.rawValue)),
            unlinkat(parent.rawValue, name, old.type == S_IFDIR ? AT_REMOVEDIR : 0) != 0, errno != ENOTEMPTY
        {
            throw SystemError.last("unlinkat", FileTree.text(name))
        }
        _ = consume parent
    }

    /// - Returns: false for a conflict.
    private func update(
        _ path: [UInt8], from old: FileManifest.Entry?, to new: FileManifest.Entry, in tree: borrowing FileTree
    ) throws -> Bool {
        let names = FileTree.names(path)
        guard let parent = try tree.find(names.dropLast(), O_RDONLY | O_DIRECTORY) else {
            return new.hasSameContent(as: old)
        }
        let isDone = try update(names.last ?? [0x2E, 0], in: parent.rawValue, at: names, from: old, to: new)
        _ = consume parent
        return isDone
    }

    private func update(
        _ name: FileTree.Name, in parent: Int32, at path: [FileTree.Name], from old: FileManifest.Entry?,
        to new: FileManifest.Entry
    ) throws -> Bool {
        let present = try FileManifest.Entry(named: name, in: parent)
        if new.hasSameContent(as: present) || new.hasSameContent(as: old) {
            if let present, present.type == new.type, !new.hasSameAttributes(as: old) {
                try Self.describe(name, in: parent, as: new, inheriting: present)
            }
            return true
        }
        guard present?.hasSameContent(as: old) != false,
            let owner = try present ?? FileManifest.Entry(named: [0x2E, 0], in: parent)
        else { return false }
        let temporary = Self.temporaryName
        try removeTree(in: parent, temporary)
        try copy(path, new, to: temporary, in: parent)
        try Self.describe(temporary, in: parent, as: new, inheriting: owner)
        try checked(renameat(parent, temporary, parent, name), "renameat", FileTree.text(name))
        return true
    }

    private func copy(_ path: [FileTree.Name], _ entry: FileManifest.Entry, to name: FileTree.Name, in parent: Int32)
        throws
    {
        let layer = try FileTree(source)
        if entry.type == S_IFDIR {
            try checked(mkdirat(parent, name, 0o700), "mkdirat", volume)
        } else if entry.type == S_IFLNK {
            let link = try layer.open(path[...], CL_O_PATH | O_NOFOLLOW)
            var target = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
            try checked(readlinkat(link.rawValue, "", &target, Int(PATH_MAX)), "readlinkat", source)
            try checked(symlinkat(target, parent, name), "symlinkat", volume)
            _ = consume link
        } else {
            let from = try layer.open(path[...], O_RDONLY)
            let opened = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            let to = Descriptor(owning: try checked(opened, "openat", volume))
            while case let chunk = try Files.read(from.rawValue, upTo: 1 << 20), !chunk.isEmpty {
                try Files.write(to.rawValue, chunk, volume)
            }
            // After a power loss, an empty file would count as changed by a container.
            try checked(fsync(to.rawValue), "fsync", volume)
            _ = consume from
            _ = consume to
        }
    }

    /// Sets the owner and the mode. Root in a seed stands for the container's user, which `other` belongs to.
    private static func describe(
        _ name: FileTree.Name, in parent: Int32, as entry: FileManifest.Entry, inheriting other: FileManifest.Entry
    ) throws {
        let opened = openat(parent, name, CL_O_PATH | O_NOFOLLOW | O_CLOEXEC)
        let file = Descriptor(owning: try checked(opened, "openat", FileTree.text(name)))
        var status = stat()
        try checked(fstat(file.rawValue, &status), "fstat", FileTree.text(name))
        guard [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT) else { return }
        let path = "/proc/self/fd/\(file.rawValue)"
        let user = entry.user == 0 ? other.user : entry.user
        try checked(chown(path, user, entry.group == 0 ? other.group : entry.group), "chown", FileTree.text(name))
        try checked(chmod(path, entry.mode & 0o1777), "chmod", FileTree.text(name))
        _ = consume file
    }
}
