public import DockerAPI
public import Platform

/// The lines of one task, or the requests to one service, that are not written to the archive yet.
///
/// Each line is `TIME STREAM TEXT` and a newline. The time is in nanoseconds since 1970 with 19 digits, the stream `o` or `e`.
public struct LineBuffer: Sendable {
    /// The size from which a buffer is to be written. Larger blocks compress little better, and make a search read more.
    public static let fullBytes = 256 << 10
    /// The bytes before the text of a line.
    static let prefix = 22
    private static let digits = 19

    private(set) var header: BlockHeader
    private(set) var bytes: [UInt8] = []

    /// - Parameter task: the task's name. It and the ID are empty for requests.
    public init(taskID: String = "", task: String = "") { header = BlockHeader(taskID: taskID, task: task) }

    public var size: Int { bytes.count }

    /// Adds a line as `PlainText`. It has no newline.
    public mutating func append(_ text: ArraySlice<UInt8>, at time: Timestamp, from stream: LogStream = .stdout) {
        var rest = time.archiveTime
        header.first = bytes.isEmpty ? rest : min(header.first, rest)
        header.last = bytes.isEmpty ? rest : max(header.last, rest)
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.prefix) { prefix in
            prefix.initialize(repeating: UInt8(ascii: " "))
            for index in (0..<Self.digits).reversed() {
                prefix[index] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            }
            prefix[Self.digits + 1] = UInt8(ascii: stream == .stdout ? "o" : "e")
            bytes.append(contentsOf: prefix)
        }
        bytes.append(contentsOf: text.withUnsafeBufferPointer(PlainText.of)?[...] ?? text)
        bytes.append(UInt8(ascii: "\n"))
    }

    /// Forgets the lines, once they are written.
    public mutating func removeAll() { bytes = [] }

    /// The time of a line that has at least `prefix` bytes.
    static func time(of line: UnsafeRawBufferPointer) -> Int64 {
        var time: Int64 = 0
        for index in 0..<digits { time = time &* 10 &+ Int64(line[index] & 15) }
        return max(0, time)
    }

    static func stream(of line: UnsafeRawBufferPointer) -> LogStream {
        line[digits + 1] == UInt8(ascii: "e") ? .stderr : .stdout
    }
}

extension Timestamp {
    /// Nanoseconds since 1970. Times outside of the years 1970 to 2255 become the nearest one within them.
    var archiveTime: Int64 { seconds < 0 ? 0 : min(seconds, 9_000_000_000) * 1_000_000_000 + Int64(nanoseconds) }

    init(archiveTime time: Int64) { self.init(seconds: time / 1_000_000_000, nanoseconds: Int32(time % 1_000_000_000)) }
}
