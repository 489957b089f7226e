import Glibc
import Platform

/// A digest that names content: "sha256:" and 64 lower-case hexadecimal digits, or "sha512:" and 128 (OCI image spec, descriptor.md).
public struct ContentDigest: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The hash functions. Content that is made here uses `sha256`.
    public enum Algorithm: String, Sendable, CaseIterable {
        case sha256, sha512
    }

    /// Lower-case hexadecimal digits.
    public let hex: String

    /// Reads "<algorithm>:<hex>"; nil for anything else.
    public init?(_ text: String) {
        guard case (let name, let digits?) = text.cut(byte: ":") else { return nil }
        self.init(hex: String(digits))
        guard name == algorithm.rawValue else { return nil }
    }

    /// Reads the digits alone.
    public init?(hex: String) {
        guard hex.utf8.count == 64 || hex.utf8.count == 128, hex.utf8.allSatisfy(\.isLowercaseHexDigit) else {
            return nil
        }
        self.hex = hex
    }

    /// The digest of these bytes.
    public init(of bytes: [UInt8], by algorithm: Algorithm = .sha256) {
        var pieces = [bytes]
        hex = Digest.hex(algorithm == .sha256 ? Digest.sha256(bytes) : Digest.sha512 { pieces.popLast() ?? [] })
    }

    /// The digest of a file's content. Blocks.
    init(ofFile path: String, by algorithm: Algorithm) throws {
        let file = try Files.open(path, O_RDONLY)
        switch algorithm {
        case .sha512: hex = Digest.hex(try Digest.sha512 { try Files.read(file.rawValue, upTo: 1 << 20) })
        case .sha256:
            var hasher = Digest.SHA256Hasher()
            while case let piece = try Files.read(file.rawValue, upTo: 1 << 20), !piece.isEmpty { hasher.update(piece) }
            hex = Digest.hex(hasher.finish())
        }
    }

    public var algorithm: Algorithm { hex.utf8.count == 64 ? .sha256 : .sha512 }

    public var description: String { "\(algorithm.rawValue):\(hex)" }

    /// Whether it is the digest of these bytes.
    public func names(_ bytes: [UInt8]) -> Bool { ContentDigest(of: bytes, by: algorithm) == self }

    public static func < (left: ContentDigest, right: ContentDigest) -> Bool { left.hex < right.hex }
}

extension ContentDigest: Codable {
    public init(from decoder: any Decoder) throws {
        let text = try decoder.singleValueContainer().decode(String.self)
        guard let digest = ContentDigest(text) else {
            throw ImageError(.invalid, "\"\(text.prefix(80))\" is not a sha256 or sha512 digest")
        }
        self = digest
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}
