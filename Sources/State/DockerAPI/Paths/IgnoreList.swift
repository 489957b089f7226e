/// The files of a build context that are left out: `.dockerignore`. Of the lines that match a path or a directory above it, the last
/// one decides.
public struct IgnoreList: Sendable {
    /// Why a list cannot be used.
    public struct Problem: Error, CustomStringConvertible, Equatable {
        public let line: Int
        public let description: String
    }

    /// A line that is neither empty nor a comment.
    public struct Line: Sendable {
        /// The line number, starting at 1.
        let number: Int
        /// Without `!` and the spaces around it.
        public let pattern: ArraySlice<UInt8>
        /// Whether it begins with `!`.
        public let keeps: Bool
    }

    private struct Rule: Sendable {
        var pattern: PathPattern
        /// `!` before a pattern.
        var keeps: Bool
    }

    /// Lines that count.
    static let ruleLimit = 10_000

    private var rules: [Rule] = []

    /// Leaves nothing out.
    public init() {}

    /// Reads a file.
    ///
    /// - Parameter file: its name in errors.
    public init(_ bytes: [UInt8], file: String = ".dockerignore") throws(Problem) {
        for line in try Self.lines(of: bytes, file: file) {
            guard !line.pattern.isEmpty, rules.count < Self.ruleLimit, let pattern = PathPattern(line.pattern) else {
                let shown = (line.keeps ? "!" : "") + String(decoding: line.pattern.prefix(100), as: UTF8.self)
                throw Problem(line: line.number, description: "\(file):\(line.number): invalid pattern: \(shown)")
            }
            // `.` and `/` mean nothing, as in Docker.
            if CleanPath.parts(line.pattern).isEmpty { continue }
            rules.append(Rule(pattern: pattern, keeps: line.keeps))
        }
    }

    /// The patterns of a file, for a client that matches them itself. Only the file's encoding is checked.
    public static func lines(of bytes: [UInt8], file: String = ".dockerignore") throws(Problem) -> [Line] {
        let lines: [ArraySlice<UInt8>]
        do { lines = try BuildText.lines(of: bytes) } catch {
            throw Problem(line: error.line, description: "\(file):\(error.line): \(error.message)")
        }
        return lines.enumerated().compactMap { index, line in
            let text = trimmed(line)
            // A space before `#` makes it a name.
            if text.isEmpty || line.first == UInt8(ascii: "#") { return nil }
            let keeps = text.first == UInt8(ascii: "!")
            return Line(number: index + 1, pattern: keeps ? trimmed(text.dropFirst()) : text, keeps: keeps)
        }
    }

    private static func trimmed(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let isSpace = { (byte: UInt8) in byte == 0x20 || (0x09...0x0D).contains(byte) }
        let start = line.drop(while: isSpace)
        return start.prefix((start.lastIndex { !isSpace($0) } ?? start.startIndex - 1) - start.startIndex + 1)
    }

    public var isEmpty: Bool { rules.isEmpty }

    /// Whether a path, relative to the context, is left out.
    public func ignores(_ path: some Collection<UInt8>) -> Bool {
        rules.last { $0.pattern.matchesPathOrParent(path) }.map { !$0.keeps } ?? false
    }

    /// Whether something below a directory that is left out may be kept.
    public func mayKeep(below directory: some Collection<UInt8>) -> Bool {
        rules.contains { $0.keeps && $0.pattern.mayMatch(below: directory) }
    }
}
