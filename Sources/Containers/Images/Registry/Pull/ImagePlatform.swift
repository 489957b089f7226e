import Glibc
import Platform

/// The platform of an image, as in Docker's `--platform`.
public typealias ImagePlatform = ContentDescriptor.Platform

extension ContentDescriptor.Platform: CustomStringConvertible {
    /// This machine's.
    public static let current = ImagePlatform(architecture: Architecture.current, os: "linux")

    /// Reads `linux/arm64`, `linux/arm/v7`, or an architecture alone.
    ///
    /// - Throws: `ImageError.invalid` for anything else.
    public init(_ text: String) throws(ImageError) {
        let parts = text.lowercased().split(byte: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 3,
            parts.allSatisfy({ !$0.isEmpty && $0.utf8.count <= 40 && $0.utf8.allSatisfy(Self.isPlain) })
        else {
            throw ImageError(
                .invalid, "a platform must be OS/ARCHITECTURE, such as linux/arm64, not '\(text.prefix(100))'")
        }
        switch parts.count {
        case 1 where parts[0] == "linux": self.init(architecture: Self.current.architecture, os: "linux")
        case 1: self.init(architecture: parts[0], os: "linux")
        default: self.init(architecture: parts[1], os: parts[0], variant: parts.count == 3 ? parts[2] : nil)
        }
        self = normalized
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        byte.isDigit || byte.isLowercaseLetter || [0x2D, 0x2E, 0x5F].contains(byte)
    }

    public var description: String { [os, architecture, variant].compactMap { $0 }.joined(separator: "/") }

    /// With one spelling for what has several (containerd's rules, which Docker follows).
    var normalized: ImagePlatform {
        var variant = variant.flatMap { $0.isEmpty ? nil : $0 }
        var architecture = architecture
        switch architecture {
        case "x86_64", "x86-64": architecture = "amd64"
        case "aarch64": architecture = "arm64"
        case "armhf": (architecture, variant) = ("arm", "v7")
        case "armel": (architecture, variant) = ("arm", "v6")
        case "i386": architecture = "386"
        default: break
        }
        switch (architecture, variant) {
        case ("arm64", "v8"), ("arm64", "8"), ("amd64", "v1"): variant = nil
        case ("arm", nil): variant = "v7"
        case ("arm", let number?) where number.utf8.count == 1: variant = "v\(number)"
        default: break
        }
        return ImagePlatform(architecture: architecture, os: os, variant: variant)
    }

    /// All that such a machine runs, its own first: 32-bit ARM runs programs for earlier versions too.
    var accepted: [ImagePlatform] {
        let own = normalized
        guard own.architecture == "arm", let version = own.variant.flatMap({ Int($0.dropFirst()) }), version > 5,
            version < 10
        else {
            guard own.variant != nil else { return [own] }
            return [own, ImagePlatform(architecture: own.architecture, os: own.os)]
        }
        return (5...version).reversed().map { ImagePlatform(architecture: "arm", os: own.os, variant: "v\($0)") }
    }

    /// Whether an image for `self` is what `wanted` asks for. As in Docker, an image that names no variant fits every variant.
    public func satisfies(_ wanted: ImagePlatform) -> Bool {
        var actual = self
        if variant?.isEmpty ?? true { actual.variant = wanted.normalized.variant }
        return wanted.accepted.contains(actual.normalized)
    }
}
