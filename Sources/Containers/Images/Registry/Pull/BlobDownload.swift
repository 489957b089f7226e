import Platform
import Synchronization

/// Brings one blob from a source into the store: goes on where a connection ended, and checks what came.
struct BlobDownload: Sendable {
    /// Bytes between two reports.
    private static let step: Int64 = 512 << 10

    let blob: ContentDescriptor
    let subject: String
    let source: any ImageSource
    let content: ContentStore
    let time: any TimeSource

    /// - Throws: `ImageError`; nothing is stored then.
    func run(_ report: @escaping SharedDownloads.Report) async throws {
        do {
            try await fetch(report)
            source.finish(blob.digest, isStored: true)
        } catch {
            source.finish(blob.digest, isStored: false)
            if error is CancellationError { throw error }
            throw ImageError(wrapping: error, "\(subject) cannot be stored")
        }
    }

    private func fetch(_ report: @escaping SharedDownloads.Report) async throws {
        let (size, digest, content, subject) = (blob.size, blob.digest, content, subject)
        let writer = try await runOnThread(named: "download") { try content.makeWriter(limit: size, subject: subject) }
        report(.downloading(done: 0, of: size))
        var schedule = RetrySchedule()
        while writer.byteCount < size {
            let start = writer.byteCount
            let told = Atomic(start)
            do {
                try await source.blob(digest, size: size, from: start) { bytes in
                    try writer.write(bytes)
                    let done = writer.byteCount
                    guard done - told.load(ordering: .relaxed) >= Self.step || done == size else { return }
                    told.store(done, ordering: .relaxed)
                    report(.downloading(done: done, of: size))
                }
                guard writer.byteCount == size else {
                    throw ImageError(
                        .corrupt, "\(subject) has \(writer.byteCount) bytes, not \(size) as its manifest says")
                }
            } catch let error as ImageError where error.code == .interrupted {
                // What came counts: only tries without any progress are limited.
                if writer.byteCount > start { schedule = RetrySchedule() }
                guard let wait = schedule.wait() else { throw error }
                try await time.sleep(for: wait)
            }
        }
        try await runOnThread(named: "download") {
            let finished = try writer.finish(as: digest.algorithm)
            guard finished.digest == digest else {
                throw ImageError(
                    .corrupt,
                    "\(subject) arrived corrupted: its digest is \(finished.digest), not \(digest). "
                        + "Pull again; if the error persists, the image must be pushed again")
            }
            try content.commit(finished)
        }
        report(.downloaded)
    }
}
