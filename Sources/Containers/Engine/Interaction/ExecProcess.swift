import Glibc
import Platform
import Synchronization

/// A process that was started in a running container. Its streams are this process's own pipes or terminal; its monitor, which ends
/// with it, only tells the exit code.
final class ExecProcess: Sendable {
    /// Nil if it was over before anybody could look.
    let identity: ProcessIdentity?
    /// Nil if its standard input is /dev/null.
    let input: PipeEnd?
    /// Nil if it is /dev/null. A terminal is both output and errors.
    let output: PipeEnd?
    let errors: PipeEnd?
    /// Its exit code; 128 + N after signal N.
    let end: Task<Int32, Never>
    /// Whether `kill` ended it.
    let wasKilled = Atomic(false)
    /// For a sandbox, the host's process only waits for the one inside.
    private let killInSandbox: @Sendable () async -> Void

    init(
        pid: Int32, input: PipeEnd?, output: PipeEnd?, errors: PipeEnd?, monitor: ChildProcess, reports: ConmonReports,
        killInSandbox: @escaping @Sendable () async -> Void
    ) {
        self.killInSandbox = killInSandbox
        identity = ProcessIdentity(pid: pid)
        (self.input, self.output, self.errors) = (input, output, errors)
        // Ends with the process, which need not be awaited by anybody.
        end = Task {
            let report = try? await reports.next()
            _ = await monitor.wait()
            output?.finish()
            errors?.finish()
            // A monitor that was killed says nothing.
            return report?.data ?? 137
        }
    }

    /// Kills it with all its children, and answers once they are gone.
    func kill() async {
        wasKilled.store(true, ordering: .relaxed)
        await killInSandbox()
        if let identity { try? await runOnThread(named: "kill-exec") { ProcessTree(root: identity).kill() } }
    }
}

/// Conmon's reports about a process that it starts beside a container's first one: a line with the process ID, and one
/// with the exit code.
final class ConmonReports: Sendable {
    struct Report: Decodable, Sendable {
        var data: Int32
        var message: String?
    }

    private static let lineLimit = 64 << 10

    private let pipe: PipeEnd

    init(_ pipe: PipeEnd) { self.pipe = pipe }

    /// The next line; nil at the end. Byte by byte, because both lines may be there at once.
    func next() async throws -> Report? {
        var line: [UInt8] = []
        while line.count < Self.lineLimit {
            let byte = try await pipe.read(upTo: 1)
            if byte.isEmpty { return nil }
            if byte == [UInt8(ascii: "\n")] { return try JSON.decode(Report.self, from: line) }
            line += byte
        }
        throw EngineError(.runtime, "conmon wrote an unterminated line")
    }
}
