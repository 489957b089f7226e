import Glibc
import Platform

/// How a layer's blob is compressed, by its first bytes.
enum LayerCompression {
    case none, gzip, zstd
    /// bzip2 and xz: `docker load` takes them, registries have no media type for them.
    case other

    /// Looks into the file at `path`.
    init(of path: String) throws {
        let file = try Files.open(path, O_RDONLY)
        let start = try Files.read(file.rawValue, upTo: 6, path)
        self =
            if start.starts(with: [0x1F, 0x8B]) {
                .gzip
            } else if start.starts(with: [0x28, 0xB5, 0x2F, 0xFD]) || Self.isSkippableFrame(start) {
                .zstd
            } else if start.starts(with: Array("BZh".utf8)) || start.starts(with: [0xFD, 0x37, 0x7A, 0x58, 0x5A]) {
                .other
            } else {
                .none
            }
    }

    /// A zstd file may begin with metadata (RFC 8878, 3.1.2).
    private static func isSkippableFrame(_ start: [UInt8]) -> Bool {
        start.dropFirst().starts(with: [0x2A, 0x4D, 0x18]) && start[0] & 0xF0 == 0x50
    }

    var mediaType: String {
        switch self {
        case .none, .other: MediaType.layer
        case .gzip: MediaType.layer + "+gzip"
        case .zstd: MediaType.layer + "+zstd"
        }
    }
}
