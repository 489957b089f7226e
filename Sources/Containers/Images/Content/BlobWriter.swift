import Glibc
import Platform
import Synchronization

/// Writes one blob and takes its digest on the way. What is not finished is gone with the writer.
public final class BlobWriter: Sendable {
    private struct State: ~Copyable {
        /// Nil once the blob is finished.
        var hasher: Digest.SHA256Hasher? = Digest.SHA256Hasher()
        var byteCount: Int64 = 0
    }

    private let path: String
    private let subject: String
    private let limit: Int64
    private let descriptor: Descriptor
    private let state = Mutex(State())

    init(path: String, limit: Int64, subject: String) throws {
        self.path = path
        self.limit = limit
        self.subject = subject
        descriptor = try Files.open(path, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
    }

    deinit {
        guard state.withLock({ $0.hasher != nil }) else { return }
        // The file is still open, so removing its name would not free its space yet.
        ftruncate(descriptor.rawValue, 0)
        unlink(path)
    }

    /// How much is written.
    public var byteCount: Int64 { state.withLock { $0.byteCount } }

    /// Appends bytes. Blocks.
    ///
    /// - Throws: `ImageError.tooLarge` past the limit.
    public func write(_ bytes: UnsafeRawBufferPointer) throws {
        try state.withLock { state in
            guard state.hasher != nil else { throw ImageError(.conflict, "\(subject) is complete already") }
            guard Int64(bytes.count) <= limit - state.byteCount else {
                throw ImageError(.tooLarge, "\(subject) is larger than \(limit) bytes")
            }
            var done = 0
            while done < bytes.count, let base = bytes.baseAddress {
                // By place: what a failed write left is written over.
                let place = off_t(state.byteCount) + off_t(done)
                let count = pwrite(descriptor.rawValue, base + done, bytes.count - done, place)
                if count < 0, errno == EINTR { continue }
                done += try checked(count, "pwrite", path)
            }
            state.hasher?.update(bytes)
            state.byteCount += Int64(bytes.count)
        }
    }

    /// Ends the blob; nothing can be written any more.
    public func finish(as algorithm: ContentDigest.Algorithm = .sha256) throws -> FinishedBlob {
        try state.withLock { state in
            // An upload names its algorithm only at its end.
            let other = algorithm == .sha256 ? nil : try ContentDigest(ofFile: path, by: algorithm)
            guard let hasher = state.hasher.take(), let digest = ContentDigest(hex: Digest.hex(hasher.finish())) else {
                throw ImageError(.corrupt, "\(subject) has no digest")
            }
            return FinishedBlob(path: path, digest: other ?? digest, byteCount: state.byteCount)
        }
    }
}

/// A blob all of whose bytes are on disk under a temporary name; the name goes with the owner unless the blob was committed.
public final class FinishedBlob: Sendable {
    /// The temporary name. Whoever needs the file elsewhere renames it.
    public let path: String
    public let digest: ContentDigest
    public let byteCount: Int64

    init(path: String, digest: ContentDigest, byteCount: Int64) {
        self.path = path
        self.digest = digest
        self.byteCount = byteCount
    }

    deinit { unlink(path) }
}
