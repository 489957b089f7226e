import Platform

/// The directory or file of a volume that a mount shows instead of the whole (`VolumeOptions.Subpath`).
public struct VolumeSubpath: Sendable, Equatable {
    /// Bytes of a path that the kernel takes.
    private static let byteLimit = 4_096

    /// Docker's reason for refusing others.
    public static let rule = "subpath must be a relative path within the volume"

    /// The path without `.`, `..` and needless slashes; `.` for the volume itself.
    public let path: String

    /// Nil for a path that is absolute or leads out of the volume. Only the text counts: links are followed when it is mounted.
    public init?(_ text: String) {
        let bytes = text.utf8
        guard let first = bytes.first, first != UInt8(ascii: "/"), bytes.count < Self.byteLimit, !bytes.contains(0)
        else {
            return nil
        }
        var parts: [Substring] = []
        for part in text.split(byte: "/") where !part.hasSameBytes(as: ".") {
            if !part.hasSameBytes(as: "..") {
                parts.append(part)
            } else if parts.popLast() == nil {
                return nil
            }
        }
        path = parts.isEmpty ? "." : parts.joined(separator: "/")
    }
}
