/// Text by its UTF-8 bytes, as files, variables, labels and paths are defined.
///
/// Swift splits and compares text by visible characters. There, `=` before an accent is not `=`, CR LF is not a line
/// feed, and a composed `é` equals a decomposed one.
///
/// Other modules would call generic code for each byte, so the functions with loops are specialised for both kinds of text.
extension StringProtocol {
    /// The parts between all occurrences of an ASCII character, like `split(separator:)` of a list of bytes.
    @_specialize(where Self == String)
    @_specialize(where Self == Substring)
    public func split(
        byte separator: Unicode.Scalar, maxSplits: Int = .max, omittingEmptySubsequences: Bool = true
    ) -> [SubSequence] {
        var parts: [SubSequence] = []
        var start = startIndex
        while parts.count < maxSplits, let end = self[start...].firstIndex(byte: separator) {
            if start < end || !omittingEmptySubsequences { parts.append(self[start..<end]) }
            start = utf8.index(after: end)
        }
        if start < endIndex || !omittingEmptySubsequences { parts.append(self[start...]) }
        return parts
    }

    /// The text before and after the first occurrence of an ASCII character; `after` is `nil` without one.
    @_specialize(where Self == String)
    @_specialize(where Self == Substring)
    public func cut(byte separator: Unicode.Scalar) -> (before: SubSequence, after: SubSequence?) {
        guard let place = firstIndex(byte: separator) else { return (self[...], nil) }
        return (self[..<place], self[utf8.index(after: place)...])
    }

    /// The same for a separator of several characters.
    @_specialize(where Self == String)
    @_specialize(where Self == Substring)
    public func cut(bytes separator: String) -> (before: SubSequence, after: SubSequence?) {
        let (bytes, first) = (utf8, separator.utf8.first)
        var place = startIndex
        while place < endIndex {
            if first == nil || bytes[place] == first, let rest = self[place...].after(bytes: separator) {
                return (self[..<place], rest[...])
            }
            place = bytes.index(after: place)
        }
        return (self[...], nil)
    }

    /// The words between white space and control characters of ASCII.
    public var words: [SubSequence] {
        @_specialize(where Self == String)
        @_specialize(where Self == Substring)
        get {
            var words: [SubSequence] = []
            var start: Index?
            for place in utf8.indices {
                if utf8[place] > 0x20 {
                    start = start ?? place
                } else if let begin = start {
                    words.append(self[begin..<place])
                    start = nil
                }
            }
            return start.map { words + [self[$0...]] } ?? words
        }
    }

    /// The lines, empty ones included, without their ends (LF or CR LF).
    public var lines: [SubSequence] {
        split(byte: "\n", omittingEmptySubsequences: false).map { line in
            guard let place = line.lastIndex(byte: "\r"), line.utf8.index(after: place) == line.endIndex else {
                return line
            }
            return line[..<place]
        }
    }

    /// Where an ASCII character stands first.
    @_specialize(where Self == String)
    @_specialize(where Self == Substring)
    public func firstIndex(byte: Unicode.Scalar) -> Index? { utf8.firstIndex(of: UInt8(ascii: byte)) }

    /// Where an ASCII character stands last.
    @_specialize(where Self == String)
    @_specialize(where Self == Substring)
    public func lastIndex(byte: Unicode.Scalar) -> Index? {
        var last: Index?
        while let next = self[(last.map { utf8.index(after: $0) } ?? startIndex)...].firstIndex(byte: byte) {
            last = next
        }
        return last
    }

    /// Whether an ASCII character is in the text, whatever accent follows it.
    @_specialize(where Self == String)
    @_specialize(where Self == Substring)
    public func contains(byte: Unicode.Scalar) -> Bool { utf8.contains(UInt8(ascii: byte)) }

    /// Whether the text begins with these bytes, whatever accent follows them.
    @inlinable
    public func hasPrefix(bytes prefix: String) -> Bool { utf8.starts(with: prefix.utf8) }

    /// The rest behind these bytes; `nil` if the text does not begin with them.
    @inlinable
    public func after(bytes prefix: String) -> SubSequence? {
        hasPrefix(bytes: prefix) ? self[utf8.index(startIndex, offsetBy: prefix.utf8.count)...] : nil
    }

    /// Whether both texts have the same bytes. `==` takes composed and decomposed letters for equal.
    public func hasSameBytes(as other: some StringProtocol) -> Bool { utf8.elementsEqual(other.utf8) }
}
