import Glibc

/// Packed answers by question, for one thread. It is only ever emptied as a whole: when the directory has changed, and when it
/// is full.
final class AnswerCache {
    /// Bytes of all entries.
    static let limit = 16 << 20
    /// An entry's hash, the length of its name, its type and the length of its answer; name and answer follow.
    private static let headerLength = 12

    private(set) var count = 0
    private var entries: UnsafeMutableRawBufferPointer
    private var used = 0
    /// Where entries begin, plus one, by their hash; zero is free. A power of two, at most half of them taken.
    private var places: [UInt32]

    init() {
        entries = .allocate(byteCount: 1 << 14, alignment: 16)
        places = Array(repeating: 0, count: 1 << 8)
    }

    deinit { entries.deallocate() }

    func removeAll() {
        guard count > 0 else { return }
        (count, used) = (0, 0)
        for index in places.indices { places[index] = 0 }
    }

    /// The answer to a question whose name is in lower case; valid until the cache changes.
    func answer(_ name: UnsafeRawBufferPointer, _ type: RecordType, hash: UInt32) -> PackedAnswer? {
        var slot = Int(hash) & (places.count - 1)
        while places[slot] != 0 {
            let start = Int(places[slot]) - 1
            if entries.loadUnaligned(fromByteOffset: start, as: UInt32.self) == hash,
                entries.loadUnaligned(fromByteOffset: start + 4, as: UInt16.self) == UInt16(name.count),
                entries.loadUnaligned(fromByteOffset: start + 6, as: UInt16.self) == type.rawValue,
                isName(name, at: start + Self.headerLength)
            {
                return answer(at: start)
            }
            slot = (slot + 1) & (places.count - 1)
        }
        return nil
    }

    /// Keeps an answer to a question that has none here yet; nil if it alone is too long.
    func insert(
        _ packed: [UInt8], to name: UnsafeRawBufferPointer, _ type: RecordType, hash: UInt32
    ) -> PackedAnswer? {
        let length = Self.headerLength + name.count + packed.count
        guard length <= Self.limit / 4 else { return nil }
        if used + length > Self.limit { removeAll() }
        reserve(length)
        let start = used
        entries.storeBytes(of: hash, toByteOffset: start, as: UInt32.self)
        entries.storeBytes(of: UInt16(name.count), toByteOffset: start + 4, as: UInt16.self)
        entries.storeBytes(of: type.rawValue, toByteOffset: start + 6, as: UInt16.self)
        entries.storeBytes(of: UInt32(packed.count), toByteOffset: start + 8, as: UInt32.self)
        let body = UnsafeMutableRawBufferPointer(rebasing: entries[(start + Self.headerLength)..<(start + length)])
        body.copyMemory(from: name)
        UnsafeMutableRawBufferPointer(rebasing: body[name.count...]).copyBytes(from: packed)
        used += length
        count += 1
        if count * 2 > places.count { spread() }
        place(start, hash)
        return answer(at: start)
    }

    private func isName(_ name: UnsafeRawBufferPointer, at start: Int) -> Bool {
        guard let own = entries.baseAddress, let other = name.baseAddress else { return false }
        return memcmp(own + start, other, name.count) == 0
    }

    private func answer(at start: Int) -> PackedAnswer {
        let begin =
            start + Self.headerLength + Int(entries.loadUnaligned(fromByteOffset: start + 4, as: UInt16.self))
        let length = Int(entries.loadUnaligned(fromByteOffset: start + 8, as: UInt32.self))
        return PackedAnswer(bytes: UnsafeRawBufferPointer(rebasing: entries[begin..<(begin + length)]))
    }

    private func reserve(_ length: Int) {
        guard used + length > entries.count else { return }
        let larger = UnsafeMutableRawBufferPointer.allocate(
            byteCount: max(entries.count * 2, used + length), alignment: 16)
        larger.copyMemory(from: UnsafeRawBufferPointer(rebasing: entries[..<used]))
        entries.deallocate()
        entries = larger
    }

    /// Doubles the places.
    private func spread() {
        let starts = places.filter { $0 != 0 }
        places = Array(repeating: 0, count: places.count * 2)
        for start in starts {
            place(Int(start) - 1, entries.loadUnaligned(fromByteOffset: Int(start) - 1, as: UInt32.self))
        }
    }

    private func place(_ start: Int, _ hash: UInt32) {
        var slot = Int(hash) & (places.count - 1)
        while places[slot] != 0 { slot = (slot + 1) & (places.count - 1) }
        places[slot] = UInt32(start + 1)
    }
}
