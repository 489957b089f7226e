internal import Synchronization

/// An object that rows with the same text share.
protocol SharedText: AnyObject, Sendable {
    var text: [UInt8] { get }
}

/// Finds shared objects by their text. It keeps none of them alive: each goes with its last row.
final class SharedTexts<Object: SharedText>: Sendable {
    private struct Entry {
        weak var object: Object?
    }

    private struct State {
        var entries: [UInt64: Entry] = [:]
        /// How many there may be until those without rows are looked for.
        var room = 0
    }

    private let state = Mutex(State())

    func find(_ text: ArraySlice<UInt8>) -> Object? {
        let key = RowHash.of(text)
        let found = state.withLock { $0.entries[key]?.object }
        return found?.text[...] == text ? found : nil
    }

    /// Returns the object with the same text if there is one already, or else this one.
    func keep(_ object: Object) -> Object {
        let key = RowHash.of(object.text[...])
        return state.withLock { state in
            if let known = state.entries[key]?.object, known.text == object.text { return known }
            if state.entries.count >= state.room {
                state.entries = state.entries.filter { $0.value.object != nil }
                state.room = max(16, state.entries.count * 2)
            }
            state.entries[key] = Entry(object: object)
            return object
        }
    }
}
