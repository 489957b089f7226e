import Platform

/// Splits a Dockerfile or a `.dockerignore` into lines, and refuses encodings that would be misread.
public enum BuildText {
    /// Why a file cannot be read as lines of UTF-8.
    public struct Problem: Error, Equatable {
        /// The line number, starting at 1.
        public let line: Int
        public let message: String
    }

    private static let (newline, carriageReturn) = (UInt8(ascii: "\n"), UInt8(ascii: "\r"))

    /// The lines without their ends (LF or CR LF) and without a byte-order mark. Comments may be in any 8-bit encoding.
    public static func lines(of bytes: [UInt8]) throws(Problem) -> [ArraySlice<UInt8>] {
        let lines = SavedText.withoutMark(bytes).split(separator: newline, omittingEmptySubsequences: false)
            .map { $0.last == carriageReturn ? $0.dropLast() : $0 }
        // NUL bytes also reveal UTF-16 without a mark, such as the lines that PowerShell's `>>` appends to a UTF-8 file.
        if let index = lines.firstIndex(where: { $0.contains(0) }) {
            throw Problem(line: index + 1, message: "the text is UTF-16 or binary. Save the file as UTF-8")
        }
        if lines.count == 1, lines[0].contains(carriageReturn) {
            throw Problem(line: 1, message: "the lines end with CR. Save the file with LF or CR LF")
        }
        for (index, line) in lines.enumerated() where String(validating: line, as: UTF8.self) == nil {
            guard line.first(where: { $0 != 0x20 && $0 != 0x09 }) == UInt8(ascii: "#") else {
                throw Problem(line: index + 1, message: "the line is not UTF-8. Save the file as UTF-8")
            }
        }
        return lines
    }
}
