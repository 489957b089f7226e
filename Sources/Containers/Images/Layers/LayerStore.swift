import CLinux
import Glibc
import Platform

/// Layers unpacked into overlay lower directories: `layers/<chain ID>/diff`, and `layers/l/<link>` as its short name, because mount(2)
/// takes at most a page of options.
///
/// A layer that is not needed any more or was unpacked by other rules stays in `layers/replaced/<link>` while containers use it. Calls
/// block: run them on a thread of their own.
struct LayerStore: Sendable {
    /// Begins the name of a replaced layer whose short name was lost: any mount may be of it.
    private static let unknown = "unknown-"

    let directory: String
    let limits: LayerExtractor.Limits
    let leases: ContentLeases

    init(directory: String, limits: LayerExtractor.Limits, leases: ContentLeases) throws {
        self.directory = directory
        self.limits = limits
        self.leases = leases
        try Files.createDurableDirectories(directory + "/l")
        try Files.createDirectories(directory + "/incoming")
        try Files.createDirectories(directory + "/replaced")
        try Files.empty(directory + "/incoming")
        // A crash left them without their layer.
        for name in try Files.list(directory + "/l") where !Files.isDirectory("\(directory)/l/\(name)") {
            try Files.unlink("\(directory)/l/\(name)")
        }
    }

    func path(_ id: ContentDigest) -> String { "\(directory)/\(id.hex)" }

    /// Whether the layer is unpacked, by the rules of this version.
    func contains(_ id: ContentDigest) -> Bool {
        leases.keep(.layer(id)) {
            guard access(path(id) + "/link", F_OK) == 0 else { return false }
            return (try? Files.readText(path(id) + "/fingerprint", limit: 128))?.hasPrefix(LayerFingerprint.version)
                == true
        }
    }

    /// The lower directory's short name, relative to `directory`.
    func link(_ id: ContentDigest) throws -> String {
        guard contains(id) else { throw ImageError(.notFound, "layer \(id) is not unpacked on this node") }
        guard let link = shortName(id) else {
            throw ImageError(
                .corrupt, "layer \(id) is corrupt on this node. Load or pull the image again to repair it")
        }
        return "l/" + link
    }

    private func shortName(_ id: ContentDigest) -> String? {
        guard let name = try? Files.readText(path(id) + "/link", limit: 64), !name.isEmpty,
            name.utf8.allSatisfy({ $0.isDigit || $0.isLowercaseLetter })
        else { return nil }
        return name
    }

    // MARK: Unpacking

    /// Unpacks a layer of a chain from its blob, compressed or not, and checks that it is that layer. Those below are unpacked already.
    /// Answers the bytes of its files; nothing is left behind on failure.
    func unpack(_ number: Int, of chain: LayerChain, blob path: String, subject: String) throws -> Int64 {
        let (id, diffID) = (chain.ids[number], chain.diffIDs[number])
        if isWhole(id) { return try size(id) }
        let work = "\(directory)/incoming/\(Identifier.random())"
        try Files.createDirectories(work + "/diff")
        chmod(work + "/diff", 0o755)
        do {
            let lower = chain.ids[..<number].map { "\(self.path($0))/diff" }
            let (actual, bytes) = try withPlainNames {
                let stream = try LayerStream(path: path, subject: subject, limit: limits.bytes)
                var reader = try ArchiveReader(stream, subject: subject)
                let extractor = try LayerExtractor(into: work + "/diff", on: lower, limits: limits, subject: subject)
                let bytes = try extractor.extract(&reader)
                return (try stream.finish(), bytes)
            }
            guard actual == diffID else {
                throw ImageError(.corrupt, "\(subject) is \(actual), but the image says \(diffID)")
            }
            try publish(work, id, bytes)
            return bytes
        } catch {
            try? removeTree(work)
            throw error
        }
    }

    private func publish(_ work: String, _ id: ContentDigest, _ bytes: Int64) throws {
        let name = String(Identifier.random().prefix(12))
        try Files.write(work + "/size", Array(String(bytes).utf8))
        try Files.write(work + "/link", Array(name.utf8))
        try Files.write(work + "/fingerprint", Array(try LayerFingerprint.of(work + "/diff").utf8))
        try checked(symlink("../\(id.hex)/diff", "\(directory)/l/\(name)"), "symlink", name)
        // Everything above at once.
        let descriptor = try Files.open(work, O_RDONLY | O_DIRECTORY)
        try checked(cl_syncfs(descriptor.rawValue), "syncfs", work)
        do {
            try retire(id)
            _ = try leases.keep(.layer(id)) {
                try Files.rename(work, to: path(id))
                return true
            }
        } catch {
            try? Files.unlink("\(directory)/l/\(name)")
            throw error
        }
        try Files.syncDirectory(directory)
    }

    /// Whether a layer's files are those that were unpacked, by the rules of this version.
    private func isWhole(_ id: ContentDigest) -> Bool {
        guard contains(id), let name = try? link(id), Files.isDirectory("\(directory)/\(name)"),
            (try? size(id)) != nil, let known = try? Files.readText(path(id) + "/fingerprint", limit: 128)
        else { return false }
        return known == (try? LayerFingerprint.of(path(id) + "/diff"))
    }

    // MARK: Sizes

    /// Bytes of a layer's files.
    func size(_ id: ContentDigest) throws -> Int64 {
        let text = try Files.readText(path(id) + "/size", limit: 64)
        guard let size = Int64(text) else { throw ImageError(.corrupt, "the size of layer \(id) is not known") }
        return size
    }

    // MARK: Removal

    /// All layers that have a name, also those of earlier versions.
    func list() throws -> [ContentDigest] { try Files.list(directory).compactMap { ContentDigest(hex: $0) } }

    /// Takes a layer away, unless somebody needs it. Its files are among the `retired` ones then.
    func remove(_ id: ContentDigest) throws { try leases.unlessKept(.layer(id)) { try retire(id) } }

    /// Takes a layer's name away. Half a layer is never mounted, and a mounted one stays as it is.
    private func retire(_ id: ContentDigest) throws(SystemError) {
        guard Files.exists(path(id)) else { return }
        // Mounts are known by the short name.
        let name = shortName(id) ?? Self.unknown + Identifier.random()
        try Files.rename(path(id), to: "\(directory)/replaced/\(name)")
        try Files.unlink("\(directory)/l/\(name)")
    }

    /// Where the files of layers without a name are that no container uses any more.
    func retired() throws -> [String] {
        let retired = try Files.list(directory + "/replaced")
        let mounts = try Files.readText("/proc/self/mountinfo", limit: 64 << 20)
        // Mounts of hundreds of layers number them, and do not say which they are (`OverlayMount`).
        if mounts.contains("lowerdir=0:") { return [] }
        let isAnyMounted = mounts.contains("lowerdir=l/")
        return retired.filter { !mounts.contains("l/\($0)") && !(isAnyMounted && $0.hasPrefix(Self.unknown)) }
            .map { "\(directory)/replaced/\($0)" }
    }
}
