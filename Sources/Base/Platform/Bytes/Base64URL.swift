internal import FoundationEssentials

/// Base64 for URLs, without padding (RFC 7515, 2).
public enum Base64URL {
    /// Encodes bytes.
    public static func text(_ bytes: [UInt8]) -> String {
        String(Data(bytes).base64EncodedString().compactMap { ["+": "-", "/": "_", "=": nil][$0] ?? $0 })
    }

    /// Decodes text; nil if it is no Base64. Padding is accepted.
    public static func bytes(_ text: String) -> [UInt8]? {
        let plain = String(text.compactMap { ["-": "+", "_": "/", "=": nil][$0] ?? $0 })
        return Data(base64Encoded: plain + String(repeating: "=", count: (4 - plain.utf8.count % 4) % 4)).map(
            Array.init)
    }
}
