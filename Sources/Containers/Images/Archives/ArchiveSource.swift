/// The bytes of an `ArchiveReader`.
class ArchiveSource {
    /// Why `next` answered -1.
    fileprivate(set) var error: (any Error)?

    /// libarchive's read callback: points `buffer` to the next bytes and answers their count, 0 at the end, -1 on error. The bytes
    /// are valid until the next call.
    func next(_ buffer: UnsafeMutablePointer<UnsafeRawPointer?>) -> Int { 0 }

    func fail(_ error: any Error) -> Int {
        self.error = error
        return -1
    }
}

/// An archive that comes in piece by piece.
final class PieceSource: ArchiveSource {
    private let take: () throws -> [UInt8]
    private var memory = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 1)

    /// - Parameter take: the next piece; an empty one is the end.
    init(_ take: @escaping () throws -> [UInt8]) { self.take = take }

    deinit { memory.deallocate() }

    override func next(_ buffer: UnsafeMutablePointer<UnsafeRawPointer?>) -> Int {
        guard error == nil else { return -1 }
        do {
            let piece = try take()
            if piece.count > memory.count {
                memory.deallocate()
                memory = UnsafeMutableRawBufferPointer.allocate(byteCount: piece.count, alignment: 1)
            }
            memory.copyBytes(from: piece)
            buffer.pointee = UnsafeRawPointer(memory.baseAddress)
            return piece.count
        } catch {
            return fail(error)
        }
    }
}
