/// The text of a file that a person wrote, whatever editor saved it.
public struct SavedText: Sendable {
    /// Without a byte-order mark.
    public let text: String

    /// Why a file is not text.
    public enum Mistake: Error, Equatable, CustomStringConvertible {
        case utf16
        case notUTF8(line: Int)

        public var description: String {
            switch self {
            case .utf16: "the file is UTF-16. Save it as UTF-8"
            case .notUTF8(let line): "line \(line) is not UTF-8. Save the file as UTF-8"
            }
        }
    }

    public init(_ bytes: [UInt8]) throws(Mistake) {
        if Self.isUTF16(bytes) { throw .utf16 }
        let bytes = Self.withoutMark(bytes)
        guard let text = String(validating: bytes, as: UTF8.self) else {
            let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            throw .notUTF8(line: (lines.firstIndex { String(validating: $0, as: UTF8.self) == nil } ?? 0) + 1)
        }
        self.text = text
    }

    /// Whether the bytes begin with a byte-order mark of UTF-16.
    public static func isUTF16(_ bytes: [UInt8]) -> Bool {
        bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
    }

    /// The bytes behind a byte-order mark of UTF-8, which editors of Windows put first.
    public static func withoutMark(_ bytes: [UInt8]) -> ArraySlice<UInt8> {
        bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes.dropFirst(3) : bytes[...]
    }

    /// Without their ends (LF or CR LF).
    public var lines: [Substring] { text.lines }
}
