import Glibc
import HTTP
import Images
import Platform
import Synchronization

/// The blob uploads in progress. Each takes one request or several. An unfinished upload is dropped after an hour without data, and when
/// the daemon ends.
final class BlobUploads: Sendable {
    struct Limits: Sendable {
        /// At a time.
        var uploads = 1_000
        var idle: Duration = .seconds(3_600)
        /// Between two looks for those that are idle.
        var look: Duration = .seconds(60)
        /// How long a blob stays that no manifest names yet.
        var unnamed: Duration = .seconds(6 * 3_600)
    }

    /// Where an upload is.
    struct Place: Sendable {
        var id: String
        var byteCount: Int64
    }

    private final class Upload: Sendable {
        struct State {
            /// Of the request that may write: a client that comes again has given up the one before.
            var request = 0
            var lastUse: Duration
        }

        let repository: String
        let writer: BlobWriter
        let state: Mutex<State>
        private let time: any TimeSource

        init(repository: String, writer: BlobWriter, time: any TimeSource) {
            self.repository = repository
            self.writer = writer
            self.time = time
            state = Mutex(State(lastUse: time.monotonic))
        }

        /// Begins an upload. There is one writer at a time.
        func begin() -> Int {
            state.withLock { state in
                state.request += 1
                state.lastUse = time.monotonic
                return state.request
            }
        }

        func write(_ bytes: [UInt8], _ request: Int) throws {
            try state.withLock { state in
                guard state.request == request else {
                    throw RepositoryError(.conflict, .uploadInvalid, "another request is writing to this upload")
                }
                try bytes.withUnsafeBytes { try writer.write($0) }
                state.lastUse = time.monotonic
            }
        }
    }

    private struct State {
        var uploads: [String: Upload] = [:]
        var isWatched = false
    }

    private let images: ImageStore
    private let time: any TimeSource
    private let limits: Limits
    private let state = Mutex(State())

    init(_ images: ImageStore, time: any TimeSource, limits: Limits = Limits()) {
        self.images = images
        self.time = time
        self.limits = limits
    }

    /// Uploads that are not finished.
    var count: Int { state.withLock { $0.uploads.count } }

    /// - Parameter nodeID: ends the ID of the upload, so that other managers find it.
    func begin(in repository: String, on nodeID: String? = nil) async throws -> Place {
        let (content, limit) = (images.content, images.uploadLimit)
        let writer = try await runOnThread(named: "blob-upload") {
            try content.makeWriter(limit: limit, subject: "the blob")
        }
        let id = Identifier.randomHex(bytes: 16) + (nodeID.map { "-" + $0 } ?? "")
        let (isFull, isWatched) = state.withLock { state in
            guard state.uploads.count < limits.uploads else { return (true, true) }
            state.uploads[id] = Upload(repository: repository, writer: writer, time: time)
            defer { state.isWatched = true }
            return (false, state.isWatched)
        }
        guard !isFull else {
            throw RepositoryError(.tooManyRequests, .tooManyRequests, "too many uploads at a time. Try again later")
        }
        if !isWatched { watch() }
        return Place(id: id, byteCount: 0)
    }

    func place(of id: String, in repository: String) throws -> Place {
        Place(id: id, byteCount: try find(id, repository).writer.byteCount)
    }

    /// Adds bytes. What came of them before a failure stays, so that the client can go on from there.
    ///
    /// - Parameter start: where they begin; nil: behind those that are there.
    func append(_ body: HTTPBody, to id: String, in repository: String, from start: Int64?) async throws -> Place {
        let upload = try find(id, repository)
        let request = upload.begin()
        let there = upload.writer.byteCount
        guard start == nil || start == there else {
            throw RepositoryError(
                .rangeNotSatisfiable, .uploadInvalid, "the upload has \(there) bytes, so the next part begins there",
                headers: ["Range": Self.range(there)])
        }
        do {
            try await ThreadFeed.run(named: "blob-upload", over: body) { next in
                while case let piece = try next(), !piece.isEmpty { try upload.write(piece, request) }
            }
        } catch let error as SystemError where error.errno == ENOSPC || error.errno == EDQUOT {
            // It would keep the disk full.
            cancel(id)
            throw error
        } catch let error as ImageError where error.code == .tooLarge {
            cancel(id)
            throw error
        }
        return Place(id: id, byteCount: upload.writer.byteCount)
    }

    /// Stores the blob if it is what its digest says. Otherwise nothing of it stays.
    func finish(_ id: String, in repository: String, as digest: ContentDigest) async throws {
        let upload = try find(id, repository)
        _ = upload.begin()
        state.withLock { $0.uploads[id] = nil }
        let (images, limits) = (images, limits)
        try await images.receiving {
            try await runOnThread(named: "blob-upload") {
                let blob = try upload.writer.finish(as: digest.algorithm)
                guard blob.digest == digest else {
                    throw RepositoryError(
                        .badRequest, .digestInvalid,
                        "the blob arrived corrupted: its digest is \(blob.digest), not \(digest)")
                }
                try images.content.commit(blob)
                _ = images.content.reserve(digest, for: limits.unnamed)
            }
        }
    }

    func cancel(_ id: String) { state.withLock { $0.uploads[id] = nil } }

    /// Whether a blob is here, for a client that will name it in a manifest.
    func has(_ digest: ContentDigest) -> Bool { images.content.reserve(digest, for: limits.unnamed) }

    /// As clients read how much has arrived; they take `0-0` for nothing as well as for one byte.
    static func range(_ count: Int64) -> String { "0-\(max(0, count - 1))" }

    private func find(_ id: String, _ repository: String) throws -> Upload {
        guard let upload = state.withLock({ $0.uploads[id] }), upload.repository == repository else {
            throw RepositoryError(.notFound, .uploadUnknown, "there is no such upload here. Start the upload again")
        }
        return upload
    }

    private func watch() {
        // Ends with the last upload, or with the registry.
        Task { [weak self, limits, time] in
            while true {
                try? await time.sleep(for: limits.look)
                guard let self, removeIdle() else { return }
            }
        }
    }

    /// False if no upload is left.
    private func removeIdle() -> Bool {
        let end = time.monotonic - limits.idle
        return state.withLock { state in
            state.uploads = state.uploads.filter { $0.value.state.withLock { $0.lastUse } > end }
            state.isWatched = !state.uploads.isEmpty
            return state.isWatched
        }
    }
}
