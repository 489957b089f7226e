import Platform

/// One range of a `Range` header, in bytes (RFC 9110 section 14.1.2). Several ranges count as none, which the RFC allows.
struct ByteRange: Equatable {
    private enum Place: Equatable {
        case from(Int, to: Int?)
        /// The last so many bytes.
        case last(Int)
    }

    private let place: Place

    /// Nil for what is no range: the header is ignored then.
    init?(_ text: String) {
        guard text.hasPrefix("bytes=") else { return nil }
        let parts = text.dropFirst("bytes=".count).split(byte: "-", omittingEmptySubsequences: false)
        guard parts.count == 2 else { return nil }
        func number(_ text: Substring) -> Int? {
            text.utf8.allSatisfy { $0.isDigit } ? Int(text) : nil
        }
        if parts[0].isEmpty {
            guard let count = number(parts[1]) else { return nil }
            place = .last(count)
            return
        }
        guard let first = number(parts[0]) else { return nil }
        guard !parts[1].isEmpty else {
            place = .from(first, to: nil)
            return
        }
        guard let last = number(parts[1]), last >= first else { return nil }
        place = .from(first, to: last)
    }

    /// The part of a content of so many bytes; nil if it has none of them.
    func range(of size: Int) -> Range<Int>? {
        switch place {
        case .last(let count): count > 0 && size > 0 ? max(0, size - count)..<size : nil
        case .from(let first, let last):
            first < size ? first..<min(size, last.map { $0 == .max ? $0 : $0 + 1 } ?? size) : nil
        }
    }
}
