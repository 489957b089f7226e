public import DockerAPI
public import Platform

/// One line, or part of a long one, that a container wrote.
public struct ContainerLogLine: Sendable, Equatable {
    public var timestamp: Timestamp
    public var stream: LogStream
    /// The line goes on in the stream's next entry.
    public var isPartial: Bool
    /// As written, without the newline.
    public var bytes: [UInt8]
}

/// Reads conmon's k8s-file format: `TIMESTAMP STREAM F|P TEXT`, a line each, bytes in any pieces.
struct ContainerLogParser {
    /// Longer entries are cut: conmon itself splits at 8 KiB.
    static let maximumLine = 64 * 1024
    /// Longer lines are given out in parts, as by Docker.
    static let maximumWhole = 16 * 1024

    private let wholeLimit: Int
    /// The start of an entry whose newline has not been read.
    private(set) var rest: [UInt8] = []
    private var isSkipping = false
    /// Lines whose end is still to come. conmon ends an entry where its read from the pipe ended, which can be anywhere in a line.
    private(set) var begun: [LogStream: ContainerLogLine] = [:]
    private var times = LogTimeReader()

    /// - Parameter wholeLimit: the length from which a line is given out in parts.
    init(wholeLimit: Int = maximumWhole) { self.wholeLimit = wholeLimit }

    mutating func feed(_ bytes: some Collection<UInt8>) -> [ContainerLogLine] {
        var lines: [ContainerLogLine] = []
        rest.append(contentsOf: bytes)
        var start = rest.startIndex
        while let newline = rest[start...].firstIndex(of: UInt8(ascii: "\n")) {
            if isSkipping {
                isSkipping = false
            } else if let part = Self.parse(rest[start..<newline], &times), let line = join(part) {
                lines.append(line)
            }
            start = rest.index(after: newline)
        }
        rest.removeSubrange(..<start)
        if rest.count > Self.maximumLine {
            if !isSkipping, let part = Self.parse(rest.prefix(Self.maximumLine), &times), let line = join(part) {
                lines.append(line)
            }
            isSkipping = true
            rest = []
        }
        return lines
    }

    /// The incomplete last line of a file, as a full disk leaves it: the next file begins with a line of its own.
    mutating func endFile() -> [ContainerLogLine] {
        defer { isSkipping = false }
        return rest.isEmpty ? [] : feed(CollectionOfOne(UInt8(ascii: "\n")))
    }

    /// The beginnings of lines that have no end, at the end of the log.
    mutating func end() -> [ContainerLogLine] {
        defer { begun = [:] }
        return begun.values.sorted { $0.timestamp < $1.timestamp }
    }

    /// Nil as long as the line has no end.
    private mutating func join(_ part: ContainerLogLine) -> ContainerLogLine? {
        if begun.isEmpty, !part.isPartial { return part }
        var line = part
        if var whole = begun.removeValue(forKey: part.stream) {
            whole.bytes += part.bytes
            (whole.timestamp, whole.isPartial) = (part.timestamp, part.isPartial)
            line = whole
        }
        guard line.isPartial, line.bytes.count < wholeLimit else { return line }
        begun[line.stream] = line
        return nil
    }

    /// Nil for what is not such a line.
    static func parse(_ line: ArraySlice<UInt8>, _ times: inout LogTimeReader) -> ContainerLogLine? {
        let space = UInt8(ascii: " ")
        guard let first = line.firstIndex(of: space), let second = line[(first + 1)...].firstIndex(of: space),
            second + 2 < line.endIndex, line[second + 2] == space,
            let timestamp = times.read(line[..<first])
        else { return nil }
        let stream: LogStream
        switch line[(first + 1)..<second] {
        case let name where name.elementsEqual("stdout".utf8): stream = .stdout
        case let name where name.elementsEqual("stderr".utf8): stream = .stderr
        default: return nil
        }
        let isPartial = line[second + 1] == UInt8(ascii: "P")
        guard isPartial || line[second + 1] == UInt8(ascii: "F") else { return nil }
        return ContainerLogLine(
            timestamp: timestamp, stream: stream, isPartial: isPartial, bytes: Array(line[(second + 3)...]))
    }
}
