/// A growing buffer of JSON text. It is written a few bytes at a time, where an array would check each time whether it is shared.
struct JSONText: ~Copyable {
    /// malloc keeps blocks of up to 1 KB ready for each thread.
    private var storage = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: 1_024)
    private(set) var count = 0

    deinit { storage.deallocate() }

    /// A copy of the text.
    var bytes: [UInt8] { Array(part(0..<count)) }

    /// The first eight bytes in the range as a number that sorts as they do.
    func beginning(of range: Range<Int>) -> UInt64 {
        let first = part(range).prefix(8)
        return first.reduce(0) { $0 << 8 | UInt64($1) } << (64 - 8 * first.count)
    }

    /// Whether the bytes in one range sort before those in another.
    func sorts(_ one: Range<Int>, before other: Range<Int>) -> Bool { part(one).lexicographicallyPrecedes(part(other)) }

    mutating func append(_ byte: UInt8) {
        reserve(1)
        storage[count] = byte
        count += 1
    }

    /// Appends bytes that are not part of this text.
    mutating func append(_ other: UnsafeBufferPointer<UInt8>) {
        reserve(other.count)
        write(other, at: count)
    }

    /// Appends a string without quotes and escapes.
    mutating func append(verbatim text: String) {
        var text = text
        text.withUTF8 { append($0) }
    }

    /// Appends a copy of a part of this text.
    mutating func append(copyOf range: Range<Int>) {
        reserve(range.count)
        write(part(range), at: count)
    }

    /// Removes the bytes in the range, and moves up those after it.
    mutating func remove(_ range: Range<Int>) { write(part(range.upperBound..<count), at: range.lowerBound) }

    private func part(_ range: Range<Int>) -> UnsafeBufferPointer<UInt8> {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "a range outside of the text")
        return UnsafeBufferPointer(rebasing: storage[range])
    }

    /// Writes the bytes, which may overlap their destination, as the end of the text.
    private mutating func write(_ source: UnsafeBufferPointer<UInt8>, at position: Int) {
        precondition(position >= 0 && position + source.count <= storage.count, "no room for the text")
        UnsafeMutableRawBufferPointer(UnsafeMutableBufferPointer(rebasing: storage[position...]))
            .copyMemory(from: UnsafeRawBufferPointer(source))
        count = position + source.count
    }

    private mutating func reserve(_ more: Int) { if count + more > storage.count { grow(to: count + more) } }

    @inline(never) private mutating func grow(to capacity: Int) {
        let (former, text) = (storage, part(0..<count))
        storage = .allocate(capacity: max(capacity, former.count * 2))
        write(text, at: 0)
        former.deallocate()
    }
}
