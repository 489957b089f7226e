import CArchive
import CLinux
import Glibc
import Platform

/// The files of a layer that is being unpacked, as they look on top of the layers below.
///
/// Overlayfs shows a whiteout where no lower layer has anything to hide, so none is made there.
final class LayerTree {
    typealias Path = LowerLayers.Path

    /// An open directory of this layer. No part of its path is a link.
    struct Directory: ~Copyable {
        let path: Path
        let descriptor: Descriptor
    }

    /// Links that are followed on the way (path_resolution(7)).
    private static let linkLimit = 40

    private let root: RootDirectory
    private var lower: LowerLayers
    /// Directories that no member describes yet: they are as a lower layer has them. With the time of their last change.
    private var inherited: [Path: timespec] = [:]

    /// - Parameter lower: the directories of the layers below, the lowest first.
    init(_ path: String, on lower: [String]) throws {
        root = try RootDirectory(path: path)
        self.lower = LowerLayers(lower)
    }

    // MARK: Directories

    /// Opens a directory of this layer. Links are followed, also those of lower layers. What is missing is made: as a lower layer has it,
    /// or else with mode 0755.
    func directory(_ components: ArraySlice<[CChar]>) throws -> Directory {
        if let found = root.openDirectly(components) { return Directory(path: Array(components), descriptor: found) }
        var left = Array(components.reversed())
        var path: Path = []
        var links = 0
        var directory = try root.open([], flags: CL_O_PATH | O_DIRECTORY)
        while let name = left.popLast() {
            if text(name) == ".." {
                _ = path.popLast()
                directory = try root.open(path[...], flags: CL_O_PATH | O_DIRECTORY)
            } else if let target = try link(name, in: directory.rawValue, path) {
                links += 1
                guard links <= Self.linkLimit else {
                    throw SystemError(errno: ELOOP, call: "open", subject: text(name))
                }
                if target.first == UInt8(ascii: "/") {
                    path = []
                    directory = try root.open([], flags: CL_O_PATH | O_DIRECTORY)
                }
                left += target.split(separator: UInt8(ascii: "/")).reversed().filter { !$0.elementsEqual(".".utf8) }
                    .map { $0.map { CChar(bitPattern: $0) } + [0] }
            } else {
                path.append(name)
                directory = try open(path, in: directory.rawValue)
            }
        }
        return Directory(path: path, descriptor: directory)
    }

    /// Where a link leads; nil if there is none of that name.
    private func link(_ name: [CChar], in directory: Int32, _ path: Path) throws -> [UInt8]? {
        var status = stat()
        if fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 {
            return status.st_mode & S_IFMT == S_IFLNK ? try readLink(name, in: directory) : nil
        }
        guard let file = lower.file(path + [name]), file.isLink else { return nil }
        return try readLink(file.location, in: AT_FDCWD)
    }

    private func readLink(_ name: [CChar], in directory: Int32) throws -> [UInt8] {
        var target = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try checked(readlinkat(directory, name, &target, target.count), "readlinkat", text(name))
        return target[..<count].map { UInt8(bitPattern: $0) }
    }

    private func open(_ path: Path, in parent: Int32) throws -> Descriptor {
        guard let name = path.last else { throw SystemError(errno: EINVAL, call: "open") }
        let opened = openat(parent, name, CL_O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        if opened >= 0 { return Descriptor(owning: opened) }
        let error = SystemError.last("openat", text(name))
        var status = stat()
        if fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0 {
            // This layer deletes the lower one's directory: a new one takes its place.
            guard isWhiteout(status) else { throw error }
            return try replace(path, in: parent)
        }
        let directory = try makeDirectory(name, in: parent)
        if let file = lower.file(path), file.isDirectory {
            try inherit(file, directory.rawValue)
            inherited[path] = file.status.st_mtim
        } else {
            try makePlain(directory.rawValue)
        }
        return directory
    }

    /// Gives a directory that no layer describes its owner and mode. A parent with the set-group-ID bit would give it
    /// another group.
    private func makePlain(_ directory: Int32) throws(SystemError) {
        try checked(fchown(directory, 0, 0), "fchown")
        try checked(fchmod(directory, 0o755), "fchmod")
    }

    private func inherit(_ file: LowerLayers.File, _ directory: Int32) throws {
        let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
        let source = Descriptor(owning: try checked(Glibc.open(file.location, flags), "open", text(file.location)))
        try FileAttributes.copy(from: source.rawValue, to: directory)
    }

    /// Opens the directory that a member describes; makes it where there is none.
    func describedDirectory(_ name: [CChar], in parent: borrowing Directory) throws -> Descriptor {
        let path = parent.path + [name]
        inherited[path] = nil
        var status = stat()
        if fstatat(parent.descriptor.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0,
            status.st_mode & S_IFMT != S_IFDIR
        {
            return try replace(path, in: parent.descriptor.rawValue)
        }
        return try makeDirectory(name, in: parent.descriptor.rawValue)
    }

    /// Puts a new directory in the place of a file or a whiteout.
    private func replace(_ path: Path, in parent: Int32) throws -> Descriptor {
        guard let name = path.last else { throw SystemError(errno: EINVAL, call: "unlinkat") }
        try checked(unlinkat(parent, name, 0), "unlinkat", text(name))
        let directory = try makeDirectory(name, in: parent)
        try makePlain(directory.rawValue)
        try hideLower(path, directory.rawValue)
        return directory
    }

    /// The time that directories get back which no member describes, when all is unpacked.
    func restoreTimes() {
        for (path, time) in inherited { setTime(path, time) }
    }

    /// Sets the time of a directory's last change, if it is still there.
    func setTime(_ path: Path, _ time: timespec) {
        guard let found = root.openDirectly(path[...]) else { return }
        utimensat(AT_FDCWD, "/proc/self/fd/\(found.rawValue)", [time, time], 0)
    }

    // MARK: Whiteouts

    /// Hides what lower layers have of that name. What this layer has stays.
    func whiteOut(_ name: [CChar], in parent: borrowing Directory) throws {
        let path = parent.path + [name]
        var status = stat()
        if fstatat(parent.descriptor.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 {
            guard status.st_mode & S_IFMT == S_IFDIR else { return }
            let directory = try makeDirectory(name, in: parent.descriptor.rawValue)
            if inherited[path] != nil { try disinherit(path) }
            return try hideLower(path, directory.rawValue)
        }
        guard lower.file(path) != nil else { return }
        try checked(mknodat(parent.descriptor.rawValue, name, S_IFCHR, 0), "mknodat", text(name))
    }

    /// Hides all that lower layers have in a directory. What this layer has in it stays.
    func makeOpaque(_ directory: borrowing Directory) throws {
        if directory.path.isEmpty {
            // Overlayfs merges the topmost directories in any case.
            for name in try lower.names(in: []) { try whiteOut(name, in: directory) }
            return
        }
        let opened = openat(directory.descriptor.rawValue, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let readable = Descriptor(owning: try checked(opened, "openat", directory.path.last.map(text) ?? "/"))
        try hideLower(directory.path, readable.rawValue)
    }

    private func hideLower(_ path: Path, _ directory: Int32) throws {
        if let file = lower.file(path), file.isDirectory {
            try checked(fsetxattr(directory, Overlay.opaque, "y", 1, 0), "fsetxattr", path.last.map(text) ?? "/")
        }
        lower.hide(path)
        for below in inherited.keys where below.count > path.count && below.starts(with: path) { try disinherit(below) }
        try removeWhiteouts(in: directory)
    }

    /// Makes a directory what it would be if no lower layer had it.
    private func disinherit(_ path: Path) throws {
        inherited[path] = nil
        guard let name = path.last, let parent = root.openDirectly(path.dropLast()) else { return }
        let directory = try makeDirectory(name, in: parent.rawValue)
        try makePlain(directory.rawValue)
    }

    private func removeWhiteouts(in directory: Int32) throws {
        for name in try Files.names(in: directory) {
            var status = stat()
            guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
            if isWhiteout(status) {
                try checked(unlinkat(directory, name, 0), "unlinkat", text(name))
            } else if status.st_mode & S_IFMT == S_IFDIR {
                let below = try makeDirectory(name, in: directory)
                try removeWhiteouts(in: below.rawValue)
            }
        }
    }

    // MARK: Hard links

    /// Gives a file one more name. One that only a lower layer has is copied first.
    func link(to target: ArraySlice<[CChar]>, _ name: [CChar], in parent: borrowing Directory) throws {
        guard let targetName = target.last else { throw SystemError(errno: EPERM, call: "linkat", subject: text(name)) }
        let directory = try directory(target.dropLast())
        var status = stat()
        if fstatat(directory.descriptor.rawValue, targetName, &status, AT_SYMLINK_NOFOLLOW) != 0 {
            guard let file = lower.file(directory.path + [targetName]), file.status.st_mode & S_IFMT == S_IFREG else {
                throw SystemError(errno: ENOENT, call: "linkat", subject: text(targetName))
            }
            try copy(file, to: targetName, in: directory.descriptor.rawValue)
        } else if isWhiteout(status) {
            throw SystemError(errno: ENOENT, call: "linkat", subject: text(targetName))
        }
        try checked(
            linkat(directory.descriptor.rawValue, targetName, parent.descriptor.rawValue, name, 0), "linkat", text(name)
        )
    }

    private func copy(_ file: LowerLayers.File, to name: [CChar], in parent: Int32) throws {
        let from = Descriptor(
            owning: try checked(Glibc.open(file.location, O_RDONLY | O_NOFOLLOW | O_CLOEXEC), "open", text(name)))
        let flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC
        let to = Descriptor(owning: try checked(openat(parent, name, flags, 0o600), "openat", text(name)))
        while true {
            let bytes = try Files.read(from.rawValue, upTo: 1 << 20, text(name))
            if bytes.isEmpty { break }
            try Files.write(to.rawValue, bytes, text(name))
        }
        try FileAttributes.copy(from: from.rawValue, to: to.rawValue)
        futimens(to.rawValue, [file.status.st_mtim, file.status.st_mtim])
    }
}
