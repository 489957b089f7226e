import DockerAPI
import Platform

/// Sends what a container writes to a log server. It reads the container's own log, so the container never waits, and lines survive a
/// server that is away and a restart of the daemon. After the latter, the lines of the last second may come twice.
struct LogForwarder: Sendable {
    /// The last line that was sent: its time, and how many lines of this time were sent.
    struct Position: Sendable, Equatable {
        var time: Timestamp
        var count = 0

        /// `TIME COUNT`
        init?(_ text: String) {
            let parts = text.split(byte: " ")
            guard parts.count == 2, let time = Timestamp(String(parts[0])), let count = Int(parts[1]), count >= 0 else {
                return nil
            }
            (self.time, self.count) = (time, count)
        }

        init(time: Timestamp) { self.time = time }

        mutating func advance(to time: Timestamp) {
            count = time == self.time ? count + 1 : 1
            self.time = time
        }
    }

    private static let savePause: Duration = .seconds(1)

    let source: LogSource
    let destination: LogDestination
    let log: ContainerLog
    let loop: EventLoop
    private let logger = Logger("container-logs")

    init(source: LogSource, destination: LogDestination, log: ContainerLog, loop: EventLoop) {
        self.source = source
        self.destination = destination
        self.log = log
        self.loop = loop
    }

    private var positionPath: String { log.path + ".sent" }

    /// Sends until the container has ended and its last line is on its way, or until the task is cancelled.
    func run(hasEnded: @escaping @Sendable () async -> Bool) async {
        let saved = (try? Files.readText(positionPath, limit: 128)).flatMap { Position($0.trimmed) }
        var position = saved ?? Position(time: .zero)
        // Lines of the position's own time that were sent already.
        var skipped = saved?.count ?? 0
        var savedAt = loop.time.monotonic
        var server = LogConnection(to: destination, for: source.id, loop: loop)
        var cursor = log.cursor(LogOptions(follow: true, since: saved?.time), hasEnded: hasEnded)
        defer {
            server.close()
            save(position)
        }
        do {
            while let lines = try await cursor.next() {
                for line in lines {
                    if skipped > 0, line.timestamp == saved?.time {
                        skipped -= 1
                        continue
                    }
                    for message in destination.encode(line, from: source) { try await server.send(message) }
                    position.advance(to: line.timestamp)
                }
                if loop.time.monotonic - savedAt > Self.savePause {
                    save(position)
                    savedAt = loop.time.monotonic
                }
            }
        } catch is CancellationError {
        } catch {
            logger.error("cannot read the log of a container", ["container": source.id, "error": "\(error)"])
        }
    }

    private func save(_ position: Position) {
        guard position.count > 0 else { return }
        try? Files.write(positionPath, Array("\(position.time) \(position.count)\n".utf8), mode: 0o600)
    }
}
