import DockerAPI
import Platform

/// A place in the files of a log, from which a reader goes on.
struct LogPlace: Sendable {
    /// Bytes read at once.
    static let chunk = 64 * 1024

    private(set) var file: LogFile
    private(set) var offset: Int64
    /// Bytes left for a reader that does not follow: the size at its begin. Nil has no end.
    private var rest: Int64?

    init(file: LogFile, offset: Int64) {
        self.file = file
        self.offset = offset
    }

    /// Where the wanted lines begin; nil if there is no log yet.
    static func start(of log: ContainerLog, _ options: LogOptions) throws(SystemError) -> LogPlace? {
        let files = try log.open()
        guard let oldest = files.last else { return nil }
        var place = LogPlace(file: oldest, offset: oldest.start())
        var newer = files.dropLast()
        if let count = options.tail {
            var seen = 0
            for (age, file) in files.enumerated() {
                guard let offset = try start(ofLast: count, &seen, of: options, in: file) else { continue }
                place = LogPlace(file: file, offset: offset)
                newer = files.prefix(age)
                break
            }
        }
        if !options.follow {
            var rest = try place.file.size() - place.offset
            for file in newer { rest += try file.size() }
            place.rest = rest
        }
        return place
    }

    /// Whether `read` may find something.
    func mayHaveMore(in log: ContainerLog) -> Bool {
        (try? file.size()) != offset || LogFile.inode(log.path) != file.inode
    }

    /// The next bytes, none at the end; and whether a file has ended before them.
    mutating func read(from log: ContainerLog) throws(SystemError) -> (bytes: [UInt8], beginsFile: Bool) {
        var beginsFile = false
        while true {
            let limit = Int(min(Int64(Self.chunk), rest ?? .max))
            guard limit > 0 else { return ([], beginsFile) }
            var bytes = try file.read(at: offset, upTo: limit)
            if bytes.isEmpty, rest == nil, try file.size() < offset {
                // Somebody has emptied the file: what comes now is at its start.
                (offset, beginsFile) = (0, true)
                continue
            }
            if bytes.isEmpty, let next = try log.file(after: file) {
                // conmon has left the file: once more for what it wrote between the two looks.
                bytes = try file.read(at: offset, upTo: limit)
                if bytes.isEmpty {
                    (file, offset, beginsFile) = (next, 0, true)
                    continue
                }
            }
            offset += Int64(bytes.count)
            rest = rest.map { $0 - Int64(bytes.count) }
            return (bytes, beginsFile)
        }
    }

    /// Where the last `count` whole lines of the wanted streams begin, read backwards, chunk by chunk; nil if all of the file
    /// belongs to them. A line in parts counts once. How the two streams' lines follow each other is chance: conmon reads them from
    /// two pipes.
    ///
    /// - Parameter seen: the lines that newer files have of them.
    private static func start(
        ofLast count: Int, _ seen: inout Int, of options: LogOptions, in file: LogFile
    ) throws(SystemError) -> Int64? {
        let end = try file.size()
        guard count > 0 else { return end }
        let start = file.start()
        var position = end
        var carried: [UInt8] = []
        var carriedEnd = end
        var times = LogTimeReader()
        while position > start {
            let size = Int(min(Int64(chunk), position - start))
            position -= Int64(size)
            let bytes = try file.read(at: position, upTo: size) + carried
            // From the end: each newline closes the line before it.
            var lineEnd = carriedEnd == end && bytes.last == UInt8(ascii: "\n") ? bytes.count - 1 : bytes.count
            while let newline = bytes[..<lineEnd].lastIndex(of: UInt8(ascii: "\n")) {
                if counts(bytes[(newline + 1)..<lineEnd], of: options, &times) {
                    if seen == count { return position + Int64(lineEnd) + 1 }
                    seen += 1
                }
                lineEnd = newline
            }
            carried = Array(bytes[..<lineEnd])
            carriedEnd = position + Int64(lineEnd)
            if carried.count > 4 * ContainerLogParser.maximumLine { carried = [] }
        }
        if !carried.isEmpty, counts(carried[...], of: options, &times) {
            if seen == count { return carriedEnd + 1 }
            seen += 1
        }
        return nil
    }

    private static func counts(
        _ line: ArraySlice<UInt8>, of options: LogOptions, _ times: inout LogTimeReader
    ) -> Bool {
        guard let line = ContainerLogParser.parse(line, &times) else { return true }
        return !line.isPartial && options.wants(line.stream)
    }
}
