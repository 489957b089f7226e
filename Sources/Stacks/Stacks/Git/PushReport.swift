/// Corrects the report of `git receive-pack` (gitprotocol-pack(5)) for a push that was deployed but not stored, as on a full disk.
///
/// Git writes to the repository after the hook has deployed. The repository is only a cache, so that failure must not refuse the push.
struct PushReport {
    private static let dataBand: UInt8 = 1

    /// Whether the hook has accepted the push. The reasons that git gives differ between its versions.
    private let isAccepted: () -> Bool
    /// An incomplete packet, of less than 64 KiB.
    private var rest: [UInt8] = []

    init(isAccepted: @escaping () -> Bool) { self.isAccepted = isAccepted }

    /// Takes a piece of git's output, and returns the packets that are complete. Other data passes unchanged.
    mutating func feed(_ piece: [UInt8]) -> [UInt8] {
        var input = (rest + piece)[...]
        defer { rest = Array(input) }
        return Self.rewrite(&input) { packet in
            guard packet.first == Self.dataBand else { return corrected(packet) }
            var inner = packet.dropFirst()
            let lines = Self.rewrite(&inner, by: corrected)
            return [Self.dataBand] + lines + Array(inner)
        }
    }

    /// Removes the complete packets from `input`, and returns them with changed contents.
    private static func rewrite(_ input: inout ArraySlice<UInt8>, by change: (ArraySlice<UInt8>) -> [UInt8]) -> [UInt8]
    {
        var output: [UInt8] = []
        while input.count >= 4 {
            let length = Int(String(decoding: input.prefix(4), as: UTF8.self), radix: 16) ?? 0
            guard length <= input.count else { break }
            if length > 4 {
                let content = change(input.prefix(length).dropFirst(4))
                output += String(0x10004 + content.count, radix: 16).utf8.dropFirst()
                output += content
            } else {
                output += input.prefix(4)
            }
            input = input.dropFirst(max(length, 4))
        }
        return output
    }

    /// Turns `ng REF REASON` into `ok REF` if only the storage has failed.
    private func corrected(_ line: ArraySlice<UInt8>) -> [UInt8] {
        let words = line.split(separator: UInt8(ascii: " "), maxSplits: 2)
        guard words.count == 3, words[0].elementsEqual("ng".utf8), isAccepted() else { return Array(line) }
        return Array("ok ".utf8) + Array(words[1]) + Array("\n".utf8)
    }
}
