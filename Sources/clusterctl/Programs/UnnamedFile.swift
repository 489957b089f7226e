import APIClient
import Glibc
import Platform

/// A temporary file without a name: it is gone with its descriptor.
final class UnnamedFile: Sendable {
    private let file: Descriptor
    private let folder: String

    var descriptor: Int32 { file.rawValue }

    /// - Throws: `Failure` where the folder for temporary files takes none.
    init() throws(Failure) {
        folder = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        let path = "\(folder)/clusterctl-\(Identifier.random())"
        do {
            file = try Files.open(path, O_RDWR | O_CREAT | O_EXCL, mode: 0o600)
            try Files.unlink(path)
        } catch {
            throw Failure("cannot write a temporary file in \(folder): \(error.reason)")
        }
    }

    /// A file that holds the bytes and is read from the beginning.
    convenience init(_ bytes: [UInt8]) throws(Failure) {
        try self.init()
        try append(bytes)
        rewind()
    }

    func append(_ bytes: [UInt8]) throws(Failure) {
        do { try Files.write(descriptor, bytes) } catch {
            throw Failure("cannot write a temporary file in \(folder): \(error.reason)")
        }
    }

    /// The next reader begins at the start.
    func rewind() { lseek(descriptor, 0, SEEK_SET) }
}
