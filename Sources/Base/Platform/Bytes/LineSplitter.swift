/// Splits a stream into lines, wherever its pieces end. The caller bounds its memory by the length of `rest`.
public struct LineSplitter: Sendable {
    /// The bytes after the last newline.
    public private(set) var rest: [UInt8] = []

    public init() {}

    /// Returns the lines that the piece completes, without their newlines.
    public mutating func feed(_ piece: [UInt8]) -> [ArraySlice<UInt8>] {
        let newline = UInt8(ascii: "\n")
        let end = piece.lastIndex(of: newline).map { rest.count + $0 }
        rest += piece
        guard let end else { return [] }
        let lines = rest[..<end].split(separator: newline, omittingEmptySubsequences: false)
        rest = Array(rest[(end + 1)...])
        return lines
    }

    /// Removes `rest` and returns it: at the end of the stream, or when a line is too long to wait for its end.
    public mutating func takeRest() -> [UInt8] { exchange(&rest, with: []) }
}
