import Glibc
import Platform

/// Keeps the list of images on disk. A full disk does not prevent a removal: some space is held back for it.
struct ImageIndexFile: Sendable {
    private static let reservedBytes = 1 << 20

    private let path: String
    private let reserve: String

    init(directory: String) {
        path = directory + "/images.json"
        reserve = directory + "/reserve"
    }

    func read() throws -> ImageIndex {
        keepReserve()
        return try ImageIndex.read(from: path)
    }

    func write(_ index: ImageIndex) throws {
        do {
            try index.write(to: path)
        } catch let error as SystemError where error.isDiskFull && Files.exists(reserve) {
            try Files.unlink(reserve)
            try index.write(to: path)
        }
    }

    /// Takes the space back once there is some again.
    func keepReserve() {
        if (try? Files.size(reserve)) == Self.reservedBytes { return }
        do {
            try Files.write(reserve, [UInt8](repeating: 1, count: Self.reservedBytes), mode: 0o600)
        } catch {
            try? Files.unlink(reserve)
        }
    }
}

extension SystemError {
    var isDiskFull: Bool { errno == ENOSPC || errno == EDQUOT }
}
