import Engine
import Platform

/// Sends the audit log to a log server. It reads the files, so that no call waits for the server, and lines survive a server that is
/// away and a restart of the daemon. After the latter, the last lines may come twice.
struct AuditForwarder: Sendable {
    /// Of the log. The place up to which it was sent is in a file beside it.
    let path: String
    /// Before the files are read again that could not be read.
    private static let pause: Duration = .seconds(5)
    private let logger = Logger("audit")

    init(path: String) { self.path = path }

    private var placePath: String { path + ".sent" }

    /// Sends what is there and what comes, until the task is cancelled.
    ///
    /// - Parameter news: an element whenever more was written.
    func run(_ news: AsyncStream<Void>, to server: ProgramLog, on loop: EventLoop) async {
        let place = (try? Files.readText(placePath, limit: 1_024)).flatMap { AuditLogReader.Place($0.trimmed) }
        var reader = AuditLogReader(path: path, place: place)
        var writings = news.makeAsyncIterator()
        // Throws only when the task is cancelled.
        try? await server.send(on: loop) {
            // Those that were returned before are sent.
            if let place = reader.place { save(place) }
            while true {
                let (lines, next) = try await read(reader, time: loop.time)
                reader = next
                if let lines { return Self.timed(lines, now: loop.time.wall) }
                if await writings.next() == nil { return nil }
            }
        }
    }

    /// The next lines, and the reader behind them. What keeps the files from being read may pass, such as a lack of descriptors.
    private func read(_ former: AuditLogReader, time: any TimeSource) async throws -> ([UInt8]?, AuditLogReader) {
        var isSaid = false
        while true {
            do {
                return try await runOnThread(named: "audit-reader") {
                    var reader = former
                    let lines = try reader.next()
                    return (lines, reader)
                }
            } catch {
                if !isSaid {
                    logger.error("cannot read the audit log, its lines are sent later", ["error": "\(error)"])
                }
                isSaid = true
                try await time.sleep(for: Self.pause)
            }
        }
    }

    private func save(_ place: AuditLogReader.Place) {
        try? Files.write(placePath, Array(place.text.utf8), mode: 0o600)
    }

    /// The lines, each with the time that it begins with, or `now` if it has none.
    static func timed(_ lines: [UInt8], now: Timestamp) -> [(time: Timestamp, text: [UInt8])] {
        lines.split(separator: UInt8(ascii: "\n")).map { line in
            let time = line.dropFirst("{\"time\":\"".utf8.count).prefix { $0 != UInt8(ascii: "\"") }
            return (time: Timestamp(String(decoding: time, as: UTF8.self)) ?? now, text: Array(line))
        }
    }
}
