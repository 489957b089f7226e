import Engine
import Glibc
import Platform
import Synchronization

/// Connects a program of this host to one on another node.
final class ProgramLink: Sendable {
    /// The program's descriptor of the connection.
    static let descriptor: Int32 = 3

    private enum Limits {
        /// rsync sends a sign of life more often.
        static let silence: Duration = .seconds(120)
        /// For the last words of a program that has failed.
        static let afterFailure: Duration = .seconds(1)
        static let piece = 128 << 10
    }

    private let peer: any ByteStream
    private let loop: EventLoop
    private let bandwidth: Int64?
    private let onReceived: @Sendable (Int) -> Void
    private let lastActivity: Atomic<Int64>

    /// - Parameter bandwidth: the bytes a second that the program may send.
    init(
        to peer: any ByteStream, loop: EventLoop, bandwidth: Int64? = nil,
        onReceived: @escaping @Sendable (Int) -> Void = { _ in }
    ) {
        (self.peer, self.loop, self.bandwidth, self.onReceived) = (peer, loop, bandwidth, onReceived)
        lastActivity = Atomic(loop.time.nanoseconds)
    }

    /// Runs a command whose standard input and output are the connection.
    func runAttached(_ given: ChildProcess.Command) async throws -> ChildProcess.Output {
        var command = given
        // The script is constant, and the arguments stay single words.
        command.arguments = ["-c", #"exec "$@" <&3 >&3 3>&-"#, "sh", given.executable] + given.arguments
        command.executable = "/bin/sh"
        return try await run(command)
    }

    /// Runs a command that has the connection as `descriptor`, and closes the connection after it.
    func run(_ given: ChildProcess.Command) async throws -> ChildProcess.Output {
        var ends: [Int32] = [-1, -1]
        try checked(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends), "socketpair")
        let theirs = ends[1]
        defer { close(theirs) }
        _ = fcntl(ends[0], F_SETFL, O_NONBLOCK)
        let program = try SocketStream(adopting: Descriptor(owning: ends[0]), loop: loop)
        var command = given
        command.descriptors[Self.descriptor] = theirs
        let end: @Sendable () -> Void = { [peer] in
            program.close()
            peer.close()
        }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer {
                end()
                group.cancelAll()
            }
            group.addTask {
                async let incoming: Void = self.forwardIncoming(to: program)
                await self.forwardOutgoing(from: program)
                await incoming
            }
            group.addTask {
                try await self.awaitSilence()
                end()
            }
            let output = try await ChildProcess.run(command, timeout: Program.longestRun, loop: loop)
            // Children of the program may still have the socket.
            shutdown(theirs, Int32(SHUT_RDWR))
            if !output.status.isSuccess { group.addTask { try await self.loop.time.pause(for: Limits.afterFailure) } }
            try await group.next()
            return output
        }
    }

    /// Reads to the end even if the program no longer does: closing with unread bytes could cut off what was sent last.
    private func forwardIncoming(to program: SocketStream) async {
        while let bytes = try? await peer.read(upTo: Limits.piece), !bytes.isEmpty {
            onReceived(bytes.count)
            try? await program.write(bytes)
            lastActivity.store(loop.time.nanoseconds, ordering: .relaxed)
        }
        try? await program.shutdownWrite()
    }

    private func forwardOutgoing(from program: SocketStream) async {
        var pace = bandwidth.map { Pace(bytesPerSecond: $0, at: loop.time.monotonic) }
        do {
            while case let bytes = try await program.read(upTo: Limits.piece), !bytes.isEmpty {
                try await peer.write(bytes)
                lastActivity.store(loop.time.nanoseconds, ordering: .relaxed)
                if let pause = pace?.pause(after: bytes.count, at: loop.time.monotonic) {
                    try await loop.time.pause(for: pause)
                }
            }
            try await peer.shutdownWrite()
        } catch { program.close() }
    }

    private func awaitSilence() async throws {
        while loop.time.monotonic - .nanoseconds(lastActivity.load(ordering: .relaxed)) < Limits.silence {
            try await loop.time.pause(for: Limits.silence / 10)
        }
    }
}

/// Keeps a stream of bytes below a rate. Pure.
struct Pace {
    /// The most time that a stream can save up, or be ahead by without a pause.
    private static let slack: Duration = .milliseconds(20)

    private let bytesPerSecond: Int64
    /// When the bytes so far may have been sent.
    private var due: Duration

    init(bytesPerSecond: Int64, at now: Duration) { (self.bytesPerSecond, due) = (max(1, bytesPerSecond), now) }

    /// How long to wait after these bytes; nil for not at all.
    mutating func pause(after bytes: Int, at now: Duration) -> Duration? {
        due = max(due, now - Self.slack) + .seconds(bytes) / bytesPerSecond
        return due > now + Self.slack ? due - now : nil
    }
}
