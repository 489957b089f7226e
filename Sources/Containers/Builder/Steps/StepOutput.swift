import Platform
import Synchronization

/// Decodes the output of a step as text. A character that is split between two writes is kept whole.
final class StepOutput: ByteStream {
    private let put: @Sendable (String) async -> Void
    private let rest = Mutex<[UInt8]>([])

    init(_ put: @escaping @Sendable (String) async -> Void) { self.put = put }

    nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws {
        let text = rest.withLock { rest in
            let all = rest + bytes
            let whole = Self.wholeLength(all)
            rest = Array(all[whole...])
            return String(decoding: all[..<whole], as: UTF8.self)
        }
        if !text.isEmpty { await put(text) }
    }

    /// Passes on the rest at the end.
    func finish() async {
        let text = rest.withLock { String(decoding: $0, as: UTF8.self) }
        if !text.isEmpty { await put(text) }
    }

    /// Without the beginning of a character whose end is missing.
    static func wholeLength(_ bytes: [UInt8]) -> Int {
        for back in 1...3 where back <= bytes.count {
            let byte = bytes[bytes.count - back]
            if byte & 0xC0 == 0x80 { continue }
            let length = byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : byte >= 0xC0 ? 2 : 1
            return length > back ? bytes.count - back : bytes.count
        }
        return bytes.count
    }

    nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] { [] }
    nonisolated(nonsending) func shutdownWrite() async throws {}
    func close() {}
}
