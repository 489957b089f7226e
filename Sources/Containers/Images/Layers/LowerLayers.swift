public import CArchive
import CLinux
import Glibc
import Platform

/// The merged layers below a new one, as overlayfs would show them. Files are looked up by system calls, without a
/// mount.
///
/// Paths are resolved ones: no part of a path but the last is a link. Source: kernel, Documentation/filesystems/overlayfs.rst.
public struct LowerLayers {
    /// Names that end with a zero.
    public typealias Path = [[CChar]]

    /// The topmost file of that path.
    public struct File {
        /// Its facts, as `lstat` tells them.
        public var status: stat
        /// Where it is on disk.
        var location: [CChar]

        var isDirectory: Bool { status.st_mode & S_IFMT == S_IFDIR }
        var isLink: Bool { status.st_mode & S_IFMT == S_IFLNK }
    }

    /// Their directories, the highest first.
    private let layers: [[CChar]]
    /// For each directory that was asked for: the layers that show it, the highest first.
    private var shown: [Path: [Int]]

    /// - Parameter layers: their directories, the lowest first.
    public init(_ layers: [String]) {
        self.layers = layers.reversed().map { Array($0.utf8CString) }
        shown = [[]: Array(self.layers.indices)]
    }

    /// The file at a path; nil if there is none.
    public mutating func file(_ path: Path) -> File? {
        if path.isEmpty { return nil }
        for layer in layers(showing: Array(path.dropLast())) {
            let location = location(path, in: layer)
            var status = stat()
            guard lstat(location, &status) == 0 else { continue }
            return isWhiteout(status) ? nil : File(status: status, location: location)
        }
        return nil
    }

    /// The names in a directory; empty if there is none.
    mutating func names(in directory: Path) throws -> Set<[CChar]> {
        var (names, hidden) = (Set<[CChar]>(), Set<[CChar]>())
        for layer in layers(showing: directory) {
            let location = location(directory, in: layer)
            let opened = open(location, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
            let stream = Descriptor(owning: try checked(opened, "open", text(location)))
            for name in try Files.names(in: stream.rawValue) where !names.contains(name) && !hidden.contains(name) {
                var status = stat()
                guard fstatat(stream.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
                if isWhiteout(status) { hidden.insert(name) } else { names.insert(name) }
            }
        }
        return names
    }

    /// From now on a directory shows nothing of these layers.
    mutating func hide(_ directory: Path) {
        shown = shown.filter { !$0.key.starts(with: directory) }
        shown[directory] = []
    }

    private mutating func layers(showing directory: Path) -> [Int] {
        if let known = shown[directory] { return known }
        var found: [Int] = []
        for layer in layers(showing: Array(directory.dropLast())) {
            let location = location(directory, in: layer)
            var status = stat()
            guard lstat(location, &status) == 0 else { continue }
            guard status.st_mode & S_IFMT == S_IFDIR else { break }
            found.append(layer)
            if isOpaque(location) { break }
        }
        shown[directory] = found
        return found
    }

    private func location(_ path: Path, in layer: Int) -> [CChar] {
        path.isEmpty
            ? layers[layer]
            : layers[layer].dropLast() + [CChar(bitPattern: UInt8(ascii: "/"))] + ArchivePath.join(path[...])
    }

    private func isOpaque(_ location: [CChar]) -> Bool {
        var value: UInt8 = 0
        return lgetxattr(location, Overlay.opaque, &value, 1) == 1 && value == UInt8(ascii: "y")
    }
}

/// How overlayfs marks what hides lower layers.
enum Overlay {
    static let opaque = "trusted.overlay.opaque"
}

/// Whether overlayfs takes a file for the sign that a lower one is deleted: a character device 0:0.
func isWhiteout(_ status: stat) -> Bool { status.st_mode & S_IFMT == S_IFCHR && status.st_rdev == 0 }
