import APIClient
import FoundationEssentials
import Glibc
import Platform

/// A program on this machine that has the input, output and terminal of this process.
final class LocalProgram: Sendable {
    let child: ChildProcess
    private let loop: EventLoop

    private init(_ child: ChildProcess, _ loop: EventLoop) {
        self.child = child
        self.loop = loop
    }

    deinit { loop.stop() }

    /// Starts the program.
    ///
    /// - Parameters:
    ///   - variables: are added to this process's own.
    ///   - input: read by the program as its standard input; nil: this process's own.
    ///   - diesWithThis: whether it is killed when this process dies.
    /// - Throws: `Failure` with the exit status that shells use where it cannot be run.
    static func start(
        _ words: [String], variables: [String: String] = [:], input: [UInt8]? = nil, diesWithThis: Bool = false
    ) async throws -> LocalProgram {
        guard let name = words.first else { throw UsageError("missing command") }
        var command = ChildProcess.Command(name, Array(words.dropFirst()))
        command.environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
        if diesWithThis { command.deathSignal = SIGKILL }
        let source = try input.map(UnnamedFile.init)
        command.descriptors = [0: source?.descriptor ?? STDIN_FILENO, 1: STDOUT_FILENO, 2: STDERR_FILENO]
        let loop = try EventLoop(name: "program")
        do {
            // The death signal follows the end of the thread that starts it: the loop's lasts.
            let child = try await withCheckedThrowingContinuation { continuation in
                loop.submit { [command] in
                    continuation.resume(with: Result { try ChildProcess.spawn(command, loop: loop) })
                }
            }
            withExtendedLifetime(source) {}
            return LocalProgram(child, loop)
        } catch let error as SystemError {
            loop.stop()
            let status =
                error.errno == ENOENT
                ? Failure.Exit.notFound : error.errno == EACCES ? Failure.Exit.notExecutable : Failure.Exit.notRun
            throw Failure("cannot run \(name): \(error.reason)", exitStatus: status)
        }
    }

    /// Runs a program to its end.
    ///
    /// - Parameter limit: the program is killed after that time; nil: never.
    static func run(
        _ words: [String], variables: [String: String] = [:], input: [UInt8]? = nil, limit: Duration? = nil
    ) async throws -> ExitStatus {
        let program = try await start(words, variables: variables, input: input)
        let timer = limit.map { program.loop.schedule(after: $0) { try? program.child.signal(SIGKILL) } }
        defer { timer?.cancel() }
        return await program.child.wait()
    }
}
