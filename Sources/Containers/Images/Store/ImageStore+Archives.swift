import Glibc
import Platform

/// Images out of tar archives.
extension ImageStore {
    /// An image that an archive brought.
    public struct LoadedImage: Sendable {
        public var image: Image
        /// The names that the archive gave it, as Docker shows them.
        public var names: [String]
        /// Names that other images had before, with those images' IDs.
        public var displaced: [(name: String, id: ContentDigest)] = []
    }

    /// Loads the image archive at `path`, compressed or not; answers the images in it.
    public func load(archive path: String) async throws -> [LoadedImage] {
        let (content, limits) = (content, limits.archive)
        return try await load { _ in
        } reading: {
            try await Self.onThread("the image cannot be loaded") {
                try withPlainNames {
                    var reader = try ArchiveReader(path: path, subject: "the image archive")
                    return try ImageArchive.read(&reader, into: content, limits: limits)
                }
            }
        }
    }

    /// Loads an image archive that comes in piece by piece.
    ///
    /// - Parameter checkName: throws for a name that the archive may not give. Nothing is loaded then.
    public func load<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, checkName: (ImageReference) throws -> Void = { _ in }
    ) async throws -> [LoadedImage]
    where Pieces.Element == [UInt8] {
        let (content, limits) = (content, limits.archive)
        return try await load(checkName) {
            do {
                return try await ThreadFeed.run(named: "image-load", over: pieces) { next in
                    let found = Result {
                        try withPlainNames {
                            var reader = try ArchiveReader(pieces: PieceSource(next), subject: "the image archive")
                            return try ImageArchive.read(&reader, into: content, limits: limits)
                        }
                    }
                    // Clients read the answer when all is sent.
                    var left = limits.bytes
                    while left > 0, case let piece = try next(), !piece.isEmpty { left -= Int64(piece.count) }
                    return try found.get()
                }
            } catch {
                throw ImageError(wrapping: error, "the image cannot be loaded")
            }
        }
    }

    private func load(
        _ checkName: (ImageReference) throws -> Void, reading read: @Sendable () async throws -> [ImageArchive.Found]
    ) async throws -> [LoadedImage] {
        try await collectingFailure {
            var loaded: [LoadedImage] = []
            let all = try await read()
            try all.flatMap(\.names).forEach(checkName)
            for found in all {
                let former = found.names.compactMap { name in index.tags[name.tagKey].map { (name.description, $0) } }
                let image = try await store(found.parts, as: found.names, from: nil)
                loaded.append(
                    LoadedImage(
                        image: image, names: found.names.map(\.description),
                        displaced: former.filter { $0.1 != image.id }))
            }
            return loaded
        }
    }

    /// Receives content of which nothing is used again if it fails.
    private func collectingFailure<T>(_ body: () async throws -> T) async throws -> T {
        do {
            return try await receiving(body)
        } catch {
            await collectGarbage(.all)
            throw error
        }
    }

    /// Makes an image of a root file system's tar at `path`: one layer, and what its containers run.
    public func importRootFileSystem(
        _ path: String, reference: ImageReference?, execution: ImageConfiguration.Execution = .init(),
        message: String? = nil
    ) async throws -> Image {
        let (content, limit) = (content, limits.bytes)
        return try await collectingFailure {
            let layer = try await Self.onThread("the root file system cannot be imported") {
                let writer = try content.makeWriter(limit: limit, subject: "the root file system's tar")
                let file = try Files.open(path, O_RDONLY)
                while true {
                    let bytes = try Files.read(file.rawValue, upTo: 128 * 1024)
                    if bytes.isEmpty { break }
                    try bytes.withUnsafeBytes { try writer.write($0) }
                }
                // A tar without members is two blocks of zeros.
                if writer.byteCount == 0 {
                    try [UInt8](repeating: 0, count: 1024).withUnsafeBytes { try writer.write($0) }
                }
                let blob = try writer.finish()
                try content.commit(blob)
                return blob.digest
            }
            let created = time.wall.description
            let configuration = ImageConfiguration(
                created: created, architecture: Architecture.current, os: "linux", execution: execution,
                rootFileSystem: .init(type: "layers", diffIDs: [try await diffID(of: layer)]),
                history: [.init(created: created, comment: message ?? "Imported from -")])
            return try await make(configuration, layers: [layer], as: reference.map { [$0.withDefaultTag] } ?? [])
        }
    }
}
