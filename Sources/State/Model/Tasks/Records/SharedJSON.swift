internal import Platform
internal import Synchronization

/// A JSON text that many tasks repeat, with its decoded value. The text stays as it was written, also with members of a later version.
public final class SharedJSON<Value: Decodable & Sendable>: Sendable {
    public let text: [UInt8]
    public let value: Value

    private init(_ text: [UInt8]) throws {
        self.text = text
        value = try JSON.decode(Value.self, from: text)
    }

    /// Decodes each text once for as long as something refers to it.
    public final class Pool: Sendable {
        private struct Entry {
            weak var shared: SharedJSON?
        }

        private struct State {
            /// By the checksum of the text.
            var entries: [UInt32: Entry] = [:]
            /// The number of entries at which the unused ones are removed.
            var room = 0
        }

        private let state = Mutex(State())

        /// - Throws: `DecodingError` if the text is no such value.
        public func shared(_ text: [UInt8]) throws -> SharedJSON {
            let key = CRC32C.checksum(text)
            if let known = state.withLock({ $0.entries[key]?.shared }), known.text == text { return known }
            let decoded = try SharedJSON(text)
            return state.withLock { state in
                // Another thread may have decoded it meanwhile.
                if let known = state.entries[key]?.shared, known.text == text { return known }
                if state.entries.count >= state.room {
                    state.entries = state.entries.filter { $0.value.shared != nil }
                    state.room = max(16, state.entries.count * 2)
                }
                state.entries[key] = Entry(shared: decoded)
                return decoded
            }
        }
    }
}
