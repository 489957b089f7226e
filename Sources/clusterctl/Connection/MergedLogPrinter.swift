import APIClient
import DockerAPI
import HTTP
import Platform

/// Prints the logs of several tasks in the order of their times. Each node sends its lines in order, but at its own pace, so lines are
/// held back until the others have had time to arrive.
actor MergedLogPrinter {
    private struct Entry {
        /// As the API writes it: with a fixed width, so that it sorts as text.
        let time: String
        let frame: LogDemultiplexer.Frame
    }

    enum Limits {
        /// Bytes that are held back. A longer log is sorted in parts of this size.
        static let bytes = 128 << 20
        /// While logs are followed: lines are printed once none has arrived for this long.
        static let quiet: Duration = .milliseconds(50)
        /// They are printed after this many such times in any case.
        static let rounds = 10
    }

    private var printer: LogPrinter
    private let showsTime: Bool
    private var merger = LogMerger<Never, String, Entry> { $0.time }
    private var heldBytes = 0

    /// - Parameter label: names a task by its ID; nil for lines without a prefix.
    init(to console: Console, showsTime: Bool, label: (@Sendable (String) -> String)?) {
        printer = LogPrinter(console, label: label)
        self.showsTime = showsTime
    }

    /// Prints logs until all have ended.
    ///
    /// - Parameter open: requests a log with timestamps.
    func print<Source: Sendable>(
        _ sources: [Source], following: Bool, open: @escaping @Sendable (Source) async throws -> HTTPResponse
    ) async throws {
        defer { try? finish() }
        guard following else {
            for source in sources { try await read(try await open(source)) }
            return
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.printInTime() }
            for source in sources { group.addTask { try await self.read(try await open(source)) } }
            defer { group.cancelAll() }
            for _ in sources { try await group.next() }
        }
    }

    private func read(_ response: HTTPResponse) async throws {
        let isFramed = response.headers["Content-Type"] != RawStreamFrame.rawContentType
        var (demultiplexer, lines) = (LogDemultiplexer(), LineSplitter())
        for try await piece in response.body {
            if isFramed {
                for frame in try demultiplexer.feed(piece) { try add(frame) }
                continue
            }
            // The output of a terminal has no frames, so each line is an entry.
            for line in lines.feed(piece) { try add(.init(stream: .output, bytes: line + [10])) }
            if lines.rest.count > LogPrinter.lineLimit { try add(.init(stream: .output, bytes: lines.takeRest())) }
        }
        if !lines.rest.isEmpty { try add(.init(stream: .output, bytes: lines.rest)) }
        if demultiplexer.isTorn { throw Failure("the log stream ended in the middle of a line") }
    }

    private func add(_ frame: LogDemultiplexer.Frame) throws(Failure) {
        if frame.stream == .system { throw Failure(String(decoding: frame.bytes, as: UTF8.self)) }
        let end = frame.bytes.first?.isDigit == true ? frame.bytes.prefix(40).firstIndex(of: 32).map { $0 + 1 } ?? 0 : 0
        let shown = showsTime ? frame : .init(stream: frame.stream, bytes: Array(frame.bytes[end...]))
        merger.add([Entry(time: String(decoding: frame.bytes[..<end], as: UTF8.self), frame: shown)])
        heldBytes += frame.bytes.count + MemoryLayout<Entry>.stride * 5
        if heldBytes > Limits.bytes { try flush() }
    }

    private func printInTime() async throws {
        var (count, rounds) = (0, 0)
        while true {
            try await Task.sleep(for: Limits.quiet)
            rounds = heldBytes == 0 ? 0 : rounds + 1
            if heldBytes == count || rounds >= Limits.rounds {
                try flush()
                rounds = 0
            }
            count = heldBytes
        }
    }

    private func flush() throws(Failure) {
        heldBytes = 0
        try printer.print(merger.takeDue().map(\.frame))
    }

    private func finish() throws(Failure) {
        try flush()
        try printer.finish()
    }
}
