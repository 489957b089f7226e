public import DockerAPI
import Glibc
public import Platform

/// Lines of this program for a log server: the drivers that send the output of containers send them, too.
public struct ProgramLog: Sendable {
    private let program: String
    private let host: String
    private let destination: LogDestination

    /// - Parameters:
    ///   - program: how the server is told whose lines they are, unless the option `tag` says it.
    ///   - host: this host's name.
    /// - Throws: `EngineError` for a driver that sends nothing, and for options that it does not take.
    public init(_ settings: LogSettings, program: String, host: String) throws(EngineError) {
        guard let destination = try LogDestination(settings) else {
            throw EngineError(.invalid, "the log driver \(settings.driver.rawValue) does not send logs to a server")
        }
        self.destination = destination
        self.program = settings.options["tag"] ?? program
        self.host = host
    }

    /// Sends lines as they are asked for, however long the server is away. Returns when there are no more, or when the task is cancelled.
    ///
    /// - Parameter next: the next lines, each without its end; nil at the end. It is asked again once the former ones are sent.
    public func send(
        on loop: EventLoop, _ next: () async throws -> [(time: Timestamp, text: [UInt8])]?
    ) async throws {
        let source = LogSource(program: program, process: "\(getpid())", host: host, createdAt: loop.time.wall)
        var server = LogConnection(to: destination, for: source.tag, loop: loop)
        defer { server.close() }
        while let lines = try await next() {
            for (time, text) in lines {
                let line = ContainerLogLine(timestamp: time, stream: .stdout, isPartial: false, bytes: text)
                for message in destination.encode(line, from: source) { try await server.send(message) }
            }
        }
    }
}
