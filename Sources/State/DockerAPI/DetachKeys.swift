/// The keys by which a user leaves a program on a terminal without ending it: `ctrl-p,ctrl-q`, or others.
///
/// Source: moby/term, ascii.go and proxy.go.
public struct DetachKeys: Sendable, Equatable {
    /// Ctrl-P, Ctrl-Q.
    public static let standard = DetachKeys(sequence: [16, 17])
    /// A program that no keys leave.
    public static let none = DetachKeys(sequence: [])
    private static let longestSequence = 32

    public let sequence: [UInt8]
    /// How many of the sequence the last bytes are: held back until it is clear what they are.
    public private(set) var matched = 0

    private init(sequence: [UInt8]) { self.sequence = sequence }

    /// Characters and `ctrl-` with a letter or one of `@[\]^_`, between commas. Nil for anything else.
    public init?(_ text: String) {
        var sequence: [UInt8] = []
        for key in text.utf8.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false) {
            if key.count == 1, let byte = key.first {
                sequence.append(byte)
            } else if key.elementsEqual("DEL".utf8) {
                sequence.append(127)
            } else if key.count == 6, key.starts(with: "ctrl-".utf8), let byte = key.last,
                (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || "@[\\]^_".utf8.contains(byte)
            {
                sequence.append(byte & 0x1f)
            } else {
                return nil
            }
        }
        guard !sequence.isEmpty, sequence.count <= Self.longestSequence else { return nil }
        self.sequence = sequence
    }

    /// The bytes for the program, and whether the sequence is complete; bytes behind it are dropped.
    public mutating func feed(_ bytes: [UInt8]) -> (passed: [UInt8], isComplete: Bool) {
        guard !sequence.isEmpty else { return (bytes, false) }
        var passed: [UInt8] = []
        for byte in bytes {
            if byte != sequence[matched] { passed += flush() }
            if byte == sequence[matched] {
                matched += 1
                if matched == sequence.count { return (passed, true) }
            } else {
                passed.append(byte)
            }
        }
        return (passed, false)
    }

    /// Gives up what is held back.
    public mutating func flush() -> [UInt8] {
        defer { matched = 0 }
        return Array(sequence[..<matched])
    }
}
