import DockerAPI
import Platform

/// Reads each line of a container's log once, also across restarts of the daemon. All calls block.
///
/// Its bookmark is a file beside the log: `INODE OFFSET TIME` with the time of that file's first entry, and then the entries of the lines that have no end yet.
public struct ContainerLogTail: Sendable {
    /// Longer lines are given out in parts.
    public static let longestLine = 256 << 10

    private let log: ContainerLog
    private var parser = ContainerLogParser(wholeLimit: longestLine)
    private var place: LogPlace?

    private var bookmarkPath: String { Files.parent(of: log.path) + "/bookmark" }

    public init(_ log: ContainerLog) { self.log = log }

    /// The lines of the next piece of the log, which may be none; nil if nothing more has been written.
    public mutating func read() throws -> [ContainerLogLine]? {
        if place == nil { place = try resume() ?? LogPlace.start(of: log, LogOptions(follow: true)) }
        guard var next = place, next.mayHaveMore(in: log) else { return nil }
        let (bytes, beginsFile) = try next.read(from: log)
        place = next
        guard !bytes.isEmpty else { return nil }
        return (beginsFile ? parser.endFile() : []) + parser.feed(bytes)
    }

    /// The lines without an end, once the container writes no more.
    public mutating func end() -> [ContainerLogLine] { parser.endFile() + parser.end() }

    /// Notes that all lines which were given out are kept. After a failure they are given out again by the next daemon.
    public func saveBookmark() {
        guard let place else { return }
        let begin = (try? place.file.firstTime())?.description ?? "-"
        var bytes = Array("\(place.file.inode) \(max(0, place.offset - Int64(parser.rest.count))) \(begin)\n".utf8)
        for line in parser.begun.values {
            bytes +=
                "\(line.timestamp) \(line.stream == .stdout ? "stdout" : "stderr") P ".utf8 + line.bytes + [
                    UInt8(ascii: "\n")
                ]
        }
        guard (try? Files.write(bookmarkPath + ".new", bytes, mode: 0o600)) != nil else { return }
        try? Files.rename(bookmarkPath + ".new", to: bookmarkPath)
    }

    /// The place of the bookmark; nil if there is none, or if rotation has removed its file.
    private mutating func resume() throws -> LogPlace? {
        guard let bytes = try? Files.read(bookmarkPath), let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else {
            return nil
        }
        let words = String(decoding: bytes[..<end], as: UTF8.self).split(byte: " ")
        guard words.count == 3, let offset = Int64(words[1]),
            let file = try log.open().first(where: { $0.inode == UInt64(words[0]) })
        else { return nil }
        // A newer file may have got the number of a removed one.
        if let saved = Timestamp(String(words[2])), let begin = try file.firstTime(), begin != saved { return nil }
        _ = parser.feed(bytes[(end + 1)...])
        return LogPlace(file: file, offset: max(offset, file.start()))
    }
}

extension LogFile {
    /// The time of its first entry; nil if that is not written yet, or was cut off.
    fileprivate func firstTime() throws -> Timestamp? {
        let bytes = try read(at: 0, upTo: 64)
        return bytes.firstIndex(of: UInt8(ascii: " ")).flatMap {
            Timestamp(String(decoding: bytes[..<$0], as: UTF8.self))
        }
    }
}
