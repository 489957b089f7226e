private import Synchronization

/// The number of writes to all maps of the process.
private let writes = Atomic<UInt64>(0)

/// A value of a `SortedMap`.
protocol Keyed: Sendable {
    var key: String { get }
}

/// Values in the order of their keys, with cheap copies: chunks of at most `chunkLimit` values, each copied only when written while
/// shared.
///
/// Iteration is in key order, so nothing that is derived from it depends on a process's hash seed.
struct SortedMap<Value: Keyed>: Sendable {
    /// Neighbours in the order of keys.
    struct Chunk: Sendable {
        /// Never empty.
        fileprivate var entries: [Entry]
        /// Of the first entry, so that a search reads only the chunk that it ends in.
        fileprivate var beginning: KeyBeginning
        /// The number of the last write to it.
        fileprivate(set) var stamp: UInt64

        var count: Int { entries.count }
        subscript(position: Int) -> Value { entries[position].value }
    }

    /// It holds no key of its own: copying a chunk would have to retain each of them.
    fileprivate struct Entry: Sendable {
        var value: Value
        let beginning: KeyBeginning
    }

    /// Where a key is, or would be.
    private struct Place {
        let chunk: Int
        let position: Int
        let isTaken: Bool
    }

    /// A write copies the chunk that it is in where others share it, so they are small.
    static var chunkLimit: Int { 32 }

    private(set) var chunks: [Chunk] = []
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    /// The number of the last write to this map. Two maps with the same one are copies that neither has been written to since; equal
    /// maps that were made separately have different ones. A reader can keep the stamp instead of the map.
    private(set) var stamp: UInt64 = 0

    subscript(key: String) -> Value? {
        guard let place = place(of: key, KeyBeginning(key)), place.isTaken else { return nil }
        return chunks[place.chunk][place.position]
    }

    /// Puts the value and returns the one that it replaced.
    @discardableResult
    mutating func put(_ value: Value) -> Value? {
        let key = value.key
        let entry = Entry(value: value, beginning: KeyBeginning(key))
        stamp = Self.nextStamp()
        guard let place = place(of: key, entry.beginning) else {
            chunks = [Chunk(entries: [entry], beginning: entry.beginning, stamp: stamp)]
            count = 1
            return nil
        }
        var old: Value?
        if place.isTaken {
            old = chunks[place.chunk][place.position]
            chunks[place.chunk].entries[place.position] = entry
        } else {
            chunks[place.chunk].entries.insert(entry, at: place.position)
            count += 1
        }
        if place.position == 0 { chunks[place.chunk].beginning = entry.beginning }
        chunks[place.chunk].stamp = stamp
        if chunks[place.chunk].count > Self.chunkLimit { split(place.chunk) }
        return old
    }

    /// Changes the value where it is, or puts a changed `first` where there is none. The key must stay.
    mutating func change(_ key: String, from first: @autoclosure () -> Value, _ body: (inout Value) -> Void) {
        if let place = place(of: key, KeyBeginning(key)), place.isTaken {
            stamp = Self.nextStamp()
            chunks[place.chunk].stamp = stamp
            return body(&chunks[place.chunk].entries[place.position].value)
        }
        var value = first()
        body(&value)
        put(value)
    }

    /// Returns the value that was removed; nil if there was none.
    @discardableResult
    mutating func remove(_ key: String) -> Value? {
        guard let place = place(of: key, KeyBeginning(key)), place.isTaken else { return nil }
        stamp = Self.nextStamp()
        let old = chunks[place.chunk].entries.remove(at: place.position).value
        count -= 1
        if let beginning = chunks[place.chunk].entries.first?.beginning {
            chunks[place.chunk].beginning = beginning
            chunks[place.chunk].stamp = stamp
        } else {
            chunks.remove(at: place.chunk)
        }
        return old
    }

    /// The values whose key is `lower` or above, in order.
    func values(from lower: String) -> Iterator {
        let place = place(of: lower, KeyBeginning(lower))
        return Iterator(chunks: chunks, chunk: place?.chunk ?? 0, position: place?.position ?? 0)
    }

    private static func nextStamp() -> UInt64 { writes.add(1, ordering: .relaxed).newValue }

    /// Keys mostly arrive in no order, so both halves will grow.
    private mutating func split(_ index: Int) {
        let entries = chunks[index].entries
        let half = entries.count / 2
        chunks[index].entries = Array(entries[..<half])
        let upper = Chunk(entries: Array(entries[half...]), beginning: entries[half].beginning, stamp: Self.nextStamp())
        chunks.insert(upper, at: index + 1)
    }

    /// Nil only when the map is empty.
    private func place(of key: String, _ beginning: KeyBeginning) -> Place? {
        guard !chunks.isEmpty else { return nil }
        var (chunk, high) = (0, chunks.count)
        while high - chunk > 1 {
            let middle = (chunk + high) / 2
            let isBelow = beginning.precedes(chunks[middle].beginning) ?? (key < chunks[middle][0].key)
            if isBelow { high = middle } else { chunk = middle }
        }
        let entries = chunks[chunk].entries
        var low = 0
        high = entries.count
        while low < high {
            let middle = (low + high) / 2
            var isBelow = beginning.precedes(entries[middle].beginning)
            // Not only where both beginnings are the same: the Kelvin sign equals the letter K.
            if isBelow == nil {
                let other = entries[middle].value.key
                if key == other { return Place(chunk: chunk, position: middle, isTaken: true) }
                isBelow = key < other
            }
            if isBelow == true { high = middle } else { low = middle + 1 }
        }
        return Place(chunk: chunk, position: low, isTaken: false)
    }
}

/// The first bytes of a key as a number, in the keys' order. They tell most keys apart without a look at their text.
private struct KeyBeginning {
    /// Of a key that is not ASCII. Its bytes do not tell its order: a letter may be written as several characters.
    private static let unknown = UInt64.max

    private let number: UInt64

    init(_ key: String) {
        var key = key
        number = key.withUTF8 { bytes in
            guard bytes.reduce(0, |) < 0x80 else { return Self.unknown }
            let first = bytes.prefix(8)
            return first.reduce(0) { $0 << 8 | UInt64($1) } << (64 - 8 * first.count)
        }
    }

    /// Nil where the whole keys have to be compared.
    func precedes(_ other: KeyBeginning) -> Bool? {
        number == other.number || number == Self.unknown || other.number == Self.unknown ? nil : number < other.number
    }
}

extension SortedMap: Sequence {
    /// Goes through the values in the order of their keys.
    struct Iterator: IteratorProtocol, Sequence {
        let chunks: [Chunk]
        var chunk: Int
        var position: Int

        mutating func next() -> Value? {
            while chunk < chunks.count {
                if position < chunks[chunk].count {
                    defer { position += 1 }
                    return chunks[chunk][position]
                }
                chunk += 1
                position = 0
            }
            return nil
        }
    }

    func makeIterator() -> Iterator { Iterator(chunks: chunks, chunk: 0, position: 0) }

    var underestimatedCount: Int { count }
}
