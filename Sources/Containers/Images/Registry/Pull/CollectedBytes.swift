import Synchronization

/// A small blob that is read and not stored.
final class CollectedBytes: Sendable {
    private let state = Mutex<[UInt8]>([])

    var bytes: [UInt8] { state.withLock { $0 } }

    func append(_ more: UnsafeRawBufferPointer, upTo limit: Int64) throws {
        try state.withLock { bytes in
            guard Int64(bytes.count + more.count) <= limit else {
                throw ImageError(.tooLarge, "a document is larger than \(limit) bytes")
            }
            bytes += more
        }
    }
}
