import Glibc
import Platform

/// A request's body, read from where libcurl is with it; it may begin again.
struct BodySource: ~Copyable {
    private let body: TransferRequest.Body
    private var file: Descriptor?
    /// Bytes that were read.
    var position: Int64 = 0

    init(_ body: TransferRequest.Body) { self.body = body }

    mutating func open() throws {
        if case .file(let path, _, _) = body { file = try Files.open(path, O_RDONLY) }
    }

    /// Answers 0 at the end.
    mutating func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
        let count = Int(min(Int64(buffer.count), body.length - position))
        guard count > 0 else { return 0 }
        switch body {
        case .none: return 0
        case .bytes(let bytes):
            bytes[Int(position)..<Int(position) + count].withUnsafeBytes { buffer.copyMemory(from: $0) }
            position += Int64(count)
            return count
        case .file(let path, let offset, _):
            let descriptor = file?.rawValue ?? -1
            var done: Int
            repeat {
                done = pread(descriptor, buffer.baseAddress, count, off_t(offset + position))
            } while done < 0 && errno == EINTR
            guard done > 0 else {
                // A file that is shorter than it should be has no data there.
                throw done < 0
                    ? SystemError.last("read", path) : SystemError(errno: ENODATA, call: "read", subject: path)
            }
            position += Int64(done)
            return done
        }
    }
}
