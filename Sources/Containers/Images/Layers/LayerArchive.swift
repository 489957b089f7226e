import CArchive
import CLinux
import Glibc
import Platform

/// Writes a layer's tar: what the upper directory of an overlay mount has changed in the layers below.
///
/// Source: OCI image spec, layer.md; kernel, Documentation/filesystems/overlayfs.rst.
public struct LayerArchive {
    private struct File: Hashable {
        var device: dev_t
        var number: ino_t
    }

    private static let depthLimit = 1_000
    private static let chunkBytes = 1 << 20

    private let writer: ArchiveWriter
    private let put: ([UInt8]) throws -> Void
    private var lower: LowerLayers
    /// Under which name each file that has several is in the archive.
    private var names: [File: [UInt8]] = [:]
    /// Directories that are as the layers below have them: they are written only if something in them is.
    private var pending: [ArchiveEntry] = []
    private var count = 0
    /// The layer says nothing of this directory, nor of those above it.
    private let hidden: LowerLayers.Path
    private let stubs: Set<LowerLayers.Path>

    /// Writes the changes; answers how many members there are. Blocks.
    ///
    /// - Parameters:
    ///   - upper: nobody writes there meanwhile.
    ///   - lower: the layers that it was mounted on; nil if there were none.
    ///   - hidden: a directory by its names: neither it nor those above it become members, only what is in them.
    ///   - stubs: files and directories that are left out as long as they are empty.
    public static func write(
        upper: String, over lower: LayerDirectories?, without hidden: [[CChar]] = [], stubs: Set<[[CChar]]> = [],
        _ put: ([UInt8]) throws -> Void
    ) throws -> Int {
        let layers = lower.map { lower in lower.links.map { "\(lower.base)/\($0)" } } ?? []
        return try withoutActuallyEscaping(put) { put in
            try withPlainNames {
                var archive = LayerArchive(
                    writer: try ArchiveWriter(), put: put, lower: LowerLayers(layers), hidden, stubs)
                let directory = try Files.open(upper, O_RDONLY | O_DIRECTORY)
                try archive.addMembers(of: directory.rawValue, [], [])
                try archive.writer.finish()
                try archive.handOver()
                return archive.count
            }
        }
    }

    private init(
        writer: ArchiveWriter, put: @escaping ([UInt8]) throws -> Void, lower: LowerLayers, _ hidden: LowerLayers.Path,
        _ stubs: Set<LowerLayers.Path>
    ) {
        self.hidden = hidden
        self.stubs = stubs
        self.writer = writer
        self.put = put
        self.lower = lower
    }

    private func handOver() throws {
        let bytes = writer.take()
        if !bytes.isEmpty { try put(bytes) }
    }

    private mutating func begin(_ entry: ArchiveEntry, data: [Range<Int64>]? = nil) throws {
        for directory in pending { try writer.begin(directory) }
        count += pending.count + 1
        pending = []
        try writer.begin(entry, data: data)
    }

    private mutating func addMembers(of directory: Int32, _ path: LowerLayers.Path, _ prefix: [UInt8]) throws {
        guard path.count < Self.depthLimit else {
            throw SystemError(errno: ELOOP, call: "openat", subject: "a directory")
        }
        for name in try Files.names(in: directory) {
            var status = stat()
            try checked(fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW), "fstatat", text(name))
            let bytes = name.dropLast().map { UInt8(bitPattern: $0) }
            if isWhiteout(status) {
                try begin(Self.mark(prefix + Array(".wh.".utf8) + bytes))
            } else if status.st_mode & S_IFMT == S_IFDIR {
                try addDirectory(name, in: directory, status, path + [name], prefix + bytes + [0x2F])
            } else if status.st_size > 0 || status.st_mode & S_IFMT != S_IFREG || !stubs.contains(path + [name]) {
                try addFile(name, in: directory, status, prefix + bytes)
            }
            try handOver()
        }
    }

    /// An empty file that says something by its name.
    private static func mark(_ path: [UInt8]) -> ArchiveEntry {
        var entry = ArchiveEntry(stat(), path)
        entry.kind = .file
        return entry
    }

    private mutating func addDirectory(
        _ name: [CChar], in parent: Int32, _ status: stat, _ path: LowerLayers.Path, _ shown: [UInt8]
    ) throws {
        let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
        let directory = Descriptor(owning: try checked(openat(parent, name, flags), "openat", text(name)))
        if hidden.starts(with: path) { return try addMembers(of: directory.rawValue, path, shown) }
        let former = lower.file(path)
        var value: UInt8 = 0
        let isOpaque = fgetxattr(directory.rawValue, Overlay.opaque, &value, 1) == 1 && value == UInt8(ascii: "y")
        var entry = ArchiveEntry(status, shown)
        entry.attributes = FileAttributes.of(directory.rawValue)
        // Writing below a directory copies it up as it was.
        let isSame =
            stubs.contains(path)
            || former.map { former in
                !isOpaque && former.status.st_mode == status.st_mode && former.status.st_uid == status.st_uid
                    && former.status.st_gid == status.st_gid
            } ?? false
        if isSame { pending.append(entry) } else { try begin(entry) }
        let waiting = pending.count
        if isOpaque {
            if former?.isDirectory == true { try begin(Self.mark(shown + Array(".wh..wh..opq".utf8))) }
            lower.hide(path)
        }
        try addMembers(of: directory.rawValue, path, shown)
        if isSame, pending.count == waiting { pending.removeLast() }
    }

    private mutating func addFile(_ name: [CChar], in directory: Int32, _ status: stat, _ path: [UInt8]) throws {
        var entry = ArchiveEntry(status, path)
        if status.st_nlink > 1 {
            let file = File(device: status.st_dev, number: status.st_ino)
            if let first = names[file] {
                entry.kind = .hardLink
                entry.linkTarget = first
                return try begin(entry)
            }
            names[file] = path
        }
        switch entry.kind {
        case .file: try addContent(name, in: directory, entry)
        case .symbolicLink:
            var link = [CChar](repeating: 0, count: Int(PATH_MAX))
            let count = try checked(readlinkat(directory, name, &link, link.count), "readlinkat", text(name))
            entry.linkTarget = link[..<count].map { UInt8(bitPattern: $0) }
            try begin(entry)
        // Sockets.
        case .other: return
        default: try begin(entry)
        }
    }

    /// Holes stay holes: a file may be much larger than the disk.
    private mutating func addContent(_ name: [CChar], in directory: Int32, _ entry: ArchiveEntry) throws {
        var entry = entry
        let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
        let file = Descriptor(owning: try checked(openat(directory, name, flags), "openat", text(name)))
        entry.attributes = FileAttributes.of(file.rawValue)
        let data = try FileData.extents(of: file.rawValue, size: entry.size)
        let isSparse = data.reduce(0) { $0 + $1.count } < entry.size
        try begin(entry, data: isSparse ? data : nil)
        var place: Int64 = 0
        for extent in data {
            try writer.skip(extent.lowerBound - place)
            try checked(Int(lseek(file.rawValue, off_t(extent.lowerBound), SEEK_SET)), "lseek", text(name))
            var left = extent.count
            while left > 0 {
                let bytes = try Files.read(file.rawValue, upTo: min(left, Self.chunkBytes), text(name))
                if bytes.isEmpty { throw SystemError(errno: EIO, call: "read", subject: text(name)) }
                left -= bytes.count
                try bytes.withUnsafeBytes { try writer.write($0) }
                try handOver()
            }
            place = extent.upperBound
        }
        try writer.skip(entry.size - place)
    }
}
