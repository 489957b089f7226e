public import DockerAPI
public import Platform

/// Lines of one task's log on their way from its node to a manager. They travel as bytes beside the JSON messages, which cost
/// fifty times the processor time.
///
/// Layout, as `ByteWriter` writes it: `format u8, subscription, task ID, lines u32`, each: `stream u8 (1 stdout, 2 stderr), seconds
/// i64, nanoseconds i32, bytes`.
public struct LogBatch: Sendable, Equatable {
    private static let format: UInt8 = 1
    /// Size that each line adds to its bytes when sizes are counted: empty lines must not be free.
    private static let lineOverhead = 64

    /// One line, or part of a long one.
    public struct Line: Sendable, Equatable {
        public var timestamp: Timestamp
        public var stream: LogStream
        /// As written, with its newline unless the line goes on in the next one.
        public var bytes: [UInt8]

        public init(timestamp: Timestamp, stream: LogStream, bytes: [UInt8]) {
            self.timestamp = timestamp
            self.stream = stream
            self.bytes = bytes
        }
    }

    public var subscription: String
    public var taskID: String
    public var lines: [Line]

    public init(subscription: String, taskID: String, lines: [Line]) {
        self.subscription = subscription
        self.taskID = taskID
        self.lines = lines
    }

    /// Counts against the subscription's window, at both ends alike.
    public var size: Int { lines.reduce(0) { $0 + $1.bytes.count + Self.lineOverhead } }

    /// The lines as entries of a node.
    public func entries(from nodeID: String) -> [LogEntry] {
        lines.map {
            LogEntry(timestamp: $0.timestamp, stream: $0.stream, taskID: taskID, nodeID: nodeID, bytes: $0.bytes)
        }
    }

    /// The bytes that go over the channel.
    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: size)
        writer.integer(Self.format)
        writer.string(subscription)
        writer.string(taskID)
        writer.integer(UInt32(lines.count))
        for line in lines {
            writer.integer(UInt8(line.stream == .stdout ? 1 : 2))
            writer.integer(line.timestamp.seconds)
            writer.integer(line.timestamp.nanoseconds)
            writer.data(line.bytes)
        }
        return writer.bytes
    }

    /// - Throws: `MalformedLogBatch` for anything else than what `encoded` gives.
    public init(decoding bytes: [UInt8]) throws(MalformedLogBatch) {
        var reader = BinaryReader<MalformedLogBatch>(bytes)
        let format = try reader.integer(UInt8.self)
        guard format == Self.format else { throw .malformed("format \(format)") }
        subscription = try reader.string()
        taskID = try reader.string()
        lines = []
        for _ in 0..<(try reader.integer(UInt32.self)) {
            let stream = try reader.integer(UInt8.self)
            guard stream == 1 || stream == 2 else { throw .malformed("stream \(stream)") }
            let seconds = try reader.integer(Int64.self)
            let nanoseconds = try reader.integer(Int32.self)
            lines.append(
                Line(
                    timestamp: Timestamp(seconds: seconds, nanoseconds: nanoseconds),
                    stream: stream == 1 ? .stdout : .stderr, bytes: try reader.data()))
        }
        try reader.expectEnd()
    }
}

extension LogBatch: Codable {
    /// In JSON it is one text. Channels send it as bytes instead.
    public init(from decoder: any Decoder) throws {
        try self.init(decoding: Base64Bytes(from: decoder).bytes)
    }

    /// Writes one text.
    public func encode(to encoder: any Encoder) throws { try Base64Bytes(encoded).encode(to: encoder) }
}

/// Bytes that are no batch of log lines.
public struct MalformedLogBatch: MalformedBytesError, CustomStringConvertible {
    public let description: String

    /// Says what is wrong with them.
    public static func malformed(_ message: String) -> MalformedLogBatch {
        MalformedLogBatch(description: "malformed log lines: \(message)")
    }
}
