import CArchive
import CLinux
import Glibc
import Platform

/// Unpacks a layer's tar into an overlay lower directory, on top of the layers below. Nothing is written outside of that directory,
/// whatever the archive says.
///
/// Source: OCI image spec, layer.md; kernel, Documentation/filesystems/overlayfs.rst.
final class LayerExtractor {
    typealias Limits = MemberWriter.Limits

    private static let whiteout = Array(".wh.".utf8).map { CChar(bitPattern: $0) }
    private static let opaque = Array(".wh..wh..opq".utf8).map { CChar(bitPattern: $0) } + [0]

    private let tree: LayerTree
    private let writer: MemberWriter
    /// The directory of the last entry: archives list siblings together.
    private var parentComponents: [[CChar]] = []
    private var parent: LayerTree.Directory
    private var directoryTimes: [LayerTree.Path: timespec] = [:]

    /// - Parameter lower: the directories of the layers below, the lowest first.
    init(into path: String, on lower: [String], limits: Limits, subject: String) throws {
        tree = try LayerTree(path, on: lower)
        parent = try tree.directory([])
        writer = MemberWriter(limits: limits, subject: subject)
    }

    /// Unpacks all members; answers the bytes of all regular files.
    func extract(_ reader: inout ArchiveReader) throws -> Int64 {
        var entries = 0
        while let entry = try reader.next() {
            entries += 1
            guard entries <= writer.limits.entries else {
                throw ImageError(.tooLarge, "\(writer.subject) holds more than \(writer.limits.entries) members")
            }
            try place(entry, &reader)
        }
        for (path, time) in directoryTimes { tree.setTime(path, time) }
        tree.restoreTimes()
        return writer.writtenBytes
    }

    private func place(_ entry: ArchiveEntry, _ reader: inout ArchiveReader) throws {
        let components = try ArchivePath(entry.path).components
        guard let name = components.last else {
            // The topmost directory is there already.
            if entry.kind == .directory { try describe(try tree.directory([]), entry) }
            return
        }
        if !components.dropLast().elementsEqual(parentComponents) {
            parent = try tree.directory(components.dropLast())
            parentComponents = components.dropLast()
        }
        if name.starts(with: Self.whiteout) { return try placeWhiteout(name) }
        if entry.kind == .directory {
            let directory = try tree.describedDirectory(name, in: parent)
            return try describe(LayerTree.Directory(path: parent.path + [name], descriptor: directory), entry)
        }
        if entry.kind == .other { return }
        if entry.kind == .hardLink { return try placeHardLink(entry, name) }
        try removeTree(in: parent.descriptor.rawValue, name)
        try writer.make(entry, name, in: parent.descriptor.rawValue, &reader)
    }

    private func describe(_ directory: consuming LayerTree.Directory, _ entry: ArchiveEntry) throws {
        let opened = openat(directory.descriptor.rawValue, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let readable = Descriptor(owning: try checked(opened, "openat", directory.path.last.map(text) ?? "/"))
        try writer.describe(readable.rawValue, entry)
        directoryTimes[directory.path] = entry.modified
    }

    private func placeWhiteout(_ name: [CChar]) throws {
        if name == Self.opaque { return try tree.makeOpaque(parent) }
        let hidden = Array(name.dropFirst(Self.whiteout.count))
        // Other names with this prefix are aufs's own bookkeeping.
        if hidden.starts(with: Self.whiteout) { return }
        guard !["", ".", ".."].contains(text(hidden)) else {
            throw ImageError(.invalid, "\(writer.subject) holds the impossible whiteout \(text(name))")
        }
        try tree.whiteOut(hidden, in: parent)
    }

    private func placeHardLink(_ entry: ArchiveEntry, _ name: [CChar]) throws {
        let target = try ArchivePath(entry.linkTarget).components
        guard !target.isEmpty else {
            throw ImageError(.invalid, "\(writer.subject) holds a hard link to a missing file")
        }
        // A link to itself leaves the file as it is.
        if target.dropLast().elementsEqual(parentComponents), target.last == name { return }
        try removeTree(in: parent.descriptor.rawValue, name)
        try tree.link(to: target[...], name, in: parent)
    }
}
