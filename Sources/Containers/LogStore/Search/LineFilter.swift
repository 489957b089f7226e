import CLinux
import Glibc
import Model
import Platform

/// Finds the lines of a block that a search asks for.
struct LineFilter: Sendable {
    /// The processor time that a regular expression may take for one block, and the lines between two looks at the clock.
    private static let blockTime: Duration = .seconds(1)
    private static let linesBetweenLooks = 32

    private let search: LogSearch
    private var isTooSlow = false
    private let pattern: TextPattern
    /// A text that the stored form of every hit has. It is looked for in whole blocks.
    private let needed: TextPattern
    private let times: ClosedRange<Int64>
    let readRequest: @Sendable (String) -> RequestRecord?

    init(_ search: LogSearch, readRequest: @escaping @Sendable (String) -> RequestRecord?) throws(LogsError) {
        self.search = search
        self.readRequest = readRequest
        let since = search.since?.archiveTime ?? 0
        times = since...max(since, search.until?.archiveTime ?? .max)
        pattern = try TextPattern(of: search)
        let isLiteral = !search.isRegex && !search.text.isEmpty
        if isLiteral, !search.isOfRoutes {
            needed = pattern
        } else {
            // The access log has the words of a request in another order. JSON has only one spelling for letters and digits.
            let words = isLiteral ? search.text.split { $0 == " " || $0 == "/" }.map(String.init) : []
            let values = search.fields.values.filter {
                $0.utf8.allSatisfy(\.isAlphanumeric) && $0.utf8.first?.isLetter == true
            }
            let longest = (words + values + [search.host ?? ""]).max { $0.utf8.count < $1.utf8.count }
            needed = try TextPattern(longest ?? "", ignoresCase: search.ignoresCase)
        }
    }

    /// Whether the regular expression has exceeded its limits. The search then ends.
    var hasGivenUp: Bool { pattern.hasGivenUp || isTooSlow }

    /// The ranges of the lines that match, without their newlines.
    mutating func hits(in block: UnsafeRawBufferPointer) -> [Range<Int>] {
        var hits: [Range<Int>] = []
        var (start, lines) = (0, 0)
        let clock = search.isRegex ? ProcessorClock() : nil
        while start < block.count, !hasGivenUp {
            lines += 1
            if let clock, lines % Self.linesBetweenLooks == 0 { isTooSlow = clock.used > Self.blockTime }
            guard let offset = needed.offset(in: block.part(start..<block.count)) else { break }
            if offset > 0 { start = block.startOfLine(at: start + offset, from: start) }
            let line = start..<block.endOfLine(at: start)
            if matches(block.part(line)) { hits.append(line) }
            start = line.upperBound + 1
        }
        return hits
    }

    private func matches(_ line: UnsafeRawBufferPointer) -> Bool {
        guard line.count >= LineBuffer.prefix, times.contains(LineBuffer.time(of: line)) else { return false }
        let text = line.part(LineBuffer.prefix..<line.count)
        if search.isOfRoutes { return matches(request: text) }
        guard pattern.offset(in: text) != nil else { return false }
        guard !search.fields.isEmpty else { return true }
        guard text.first(where: { $0 != UInt8(ascii: " ") }) == UInt8(ascii: "{"),
            let members = try? JSON.decode(LineMembers.self, from: Array(text))
        else { return false }
        return search.fields.allSatisfy { members.has($0.value, at: $0.key) }
    }

    private func matches(request line: UnsafeRawBufferPointer) -> Bool {
        if search.text.isEmpty, search.host == nil, search.statuses == nil, search.slowerThan == nil { return true }
        guard let request = readRequest(String(decoding: line, as: UTF8.self)), search.admits(request) else {
            return false
        }
        let shown = Array("\(request.client) \(request.method) \(request.host)\(request.path)".utf8)
        return shown.withUnsafeBytes(pattern.offset) != nil
    }
}

extension UnsafeRawBufferPointer {
    func part(_ range: Range<Int>) -> UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: self[range]) }

    /// The offset of the next newline, or the end.
    func endOfLine(at offset: Int) -> Int {
        guard let base = baseAddress, let found = memchr(base + offset, 10, count - offset) else { return count }
        return UnsafeRawPointer(found) - base
    }

    /// The offset behind the last newline in `start..<offset`, or `start`.
    func startOfLine(at offset: Int, from start: Int = 0) -> Int {
        guard let base = baseAddress, let found = cl_memrchr(base + start, 10, offset - start) else { return start }
        return found - base + 1
    }
}
