import Platform

/// The connection to a log server. It is opened again whenever it was lost.
struct LogConnection: Sendable {
    private let destination: LogDestination
    /// Whose lines it takes: a container's ID, or a part of this program.
    private let sender: String
    private let loop: EventLoop
    private let logger = Logger("container-logs")
    private var sink: LogSink?

    init(to destination: LogDestination, for sender: String, loop: EventLoop) {
        self.destination = destination
        self.sender = sender
        self.loop = loop
    }

    /// Sends a message, however long its receiver is away.
    ///
    /// - Throws: `CancellationError` only.
    mutating func send(_ message: [UInt8]) async throws {
        var retry = Backoff(from: .milliseconds(100), to: .seconds(10))
        while true {
            try Task.checkCancellation()
            let isReused = sink != nil
            do {
                let open = try await reuse()
                sink = open
                try await open.send(message, loop.time)
                if retry.count > 0 { logger.info("the log server takes lines again", ["of": sender]) }
                return
            } catch let error where !(error is CancellationError) {
                close()
                // Many servers end connections that are idle, and some their own side of each: that is no failure.
                if isReused { continue }
                if retry.count == 0 {
                    logger.warning(
                        "the log server accepts no lines, they are kept and sent later",
                        ["of": sender, "error": "\(error)"])
                }
                try await loop.time.sleep(for: retry.next())
            }
        }
    }

    mutating func close() {
        sink?.close()
        sink = nil
    }

    private func reuse() async throws -> LogSink {
        if let sink { return sink }
        return try await LogSink.open(destination, loop: loop)
    }
}
