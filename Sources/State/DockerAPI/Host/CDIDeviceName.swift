import Platform

/// The full name of a device by the Container Device Interface: `VENDOR/CLASS=NAME`, such as `nvidia.com/gpu=0`.
public struct CDIDeviceName: Sendable, Hashable, CustomStringConvertible {
    /// `nvidia.com/gpu`
    public let kind: String
    /// The name among those of its kind.
    public let name: String

    /// Nil if the text is no such name.
    public init?(_ text: String) {
        let (kind, name) = text.cut(byte: "=")
        guard let name, Self.isKind(String(kind)), Self.isPlain(name, besides: "_-.:") else { return nil }
        self.kind = String(kind)
        self.name = String(name)
    }

    public var description: String { "\(kind)=\(name)" }

    /// Whether a text is a vendor and a class of devices.
    public static func isKind(_ text: String) -> Bool {
        let parts = text.split(byte: "/", omittingEmptySubsequences: false)
        return parts.count == 2 && parts.allSatisfy { $0.utf8.first?.isLetter == true && isPlain($0, besides: "_-.") }
    }

    /// Whether a text begins and ends with a letter or digit of ASCII, and has nothing else between but these marks.
    private static func isPlain(_ text: Substring, besides marks: String) -> Bool {
        guard text.utf8.count <= 253, text.utf8.first?.isAlphanumeric == true, text.utf8.last?.isAlphanumeric == true
        else { return false }
        return text.utf8.allSatisfy { $0.isAlphanumeric || marks.utf8.contains($0) }
    }
}
