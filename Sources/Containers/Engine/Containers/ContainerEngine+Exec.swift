import DockerAPI
import Glibc
import Images
import Platform
import Synchronization

/// Processes that are started in a running container, beside its first one.
extension ContainerEngine {
    /// A command's output, and how it ended.
    public struct CommandResult: Sendable, Equatable {
        /// 128 + N after signal N; -1 where the command took too long and was killed.
        public var exitCode: Int32
        /// The first bytes of its output and errors.
        public var output: [UInt8]

        public init(exitCode: Int32, output: [UInt8]) {
            self.exitCode = exitCode
            self.output = output
        }

        /// Whether it was killed for taking too long.
        public var isTimedOut: Bool { exitCode == -1 }
    }

    /// Runs a command in a container with the container's user, environment and working directory.
    ///
    /// A command that takes longer than `timeout` is killed with all its children. What it left running in the background goes on, and is
    /// not waited for.
    ///
    /// - Parameter outputLimit: bytes of output that are kept.
    /// - Throws: `EngineError` where the container does not run, or the command cannot be started.
    public func run(
        _ command: [String], in id: String, timeout: Duration, outputLimit: Int = 4096
    ) async throws -> CommandResult {
        try await run(ExecSpecification(command), in: id, timeout: timeout, outputLimit: outputLimit)
    }

    /// The same with settings of the command's own. Its streams are not among them.
    ///
    /// - Parameter timeout: nil waits until it ends, or the container does.
    public func run(
        _ command: ExecSpecification, in id: String, timeout: Duration?, outputLimit: Int = 4096
    ) async throws -> CommandResult {
        var specification = command
        specification.streams = [.output]
        let process = try await exec(specification, in: id, mergesErrors: true)
        let timer = timeout.map { timeout in
            loop.schedule(after: timeout) {
                // Begun by a timer; it ends with the process.
                Task { await process.kill() }
            }
        }
        defer { timer?.cancel() }
        return try await withTaskCancellationHandler {
            var output: [UInt8] = []
            while let piece = try await process.output?.read(), !piece.isEmpty {
                output += piece.prefix(max(0, outputLimit - output.count))
            }
            let code = await process.end.value
            return CommandResult(exitCode: process.wasKilled.load(ordering: .relaxed) ? -1 : code, output: output)
        } onCancel: {
            // Nobody waits for it any more; it ends with the process.
            Task { await process.kill() }
        }
    }

    /// Creates an exec session, which a client starts later.
    func createExec(
        _ specification: ExecSpecification, in id: String, keys: DetachKeys?, size: TerminalSize?
    ) throws -> ExecSession {
        try refuseExec(id)
        let session = try execSessions.create(specification, in: id, keys: keys, size: size)
        tell("exec_create: " + specification.arguments.joined(separator: " "), id, ["execID": session.id])
        return session
    }

    /// Starts the process of a session that was claimed.
    func start(_ session: ExecSession) async throws -> ExecProcess {
        let (id, arguments) = (session.containerID, session.specification.arguments)
        do {
            let process = try await exec(session.specification, in: id, size: await session.size(loop: loop))
            session.began(process)
            if session.isKilled { await process.kill() }
            tell("exec_start: " + arguments.joined(separator: " "), id, ["execID": session.id])
            // Ends with the process.
            Task {
                let code = await process.end.value
                session.ended(code)
                tell("exec_die", id, ["execID": session.id, "exitCode": "\(code)"])
            }
            return process
        } catch {
            session.ended(StartFailure.exitCode(String(describing: error)))
            throw error
        }
    }

    /// Starts a process in a container that runs.
    ///
    /// - Parameter mergesErrors: has it write errors to its output.
    func exec(
        _ specification: ExecSpecification, in id: String, size: TerminalSize? = nil, mergesErrors: Bool = false
    ) async throws -> ExecProcess {
        try refuseExec(id)
        let (record, paths) = (try record(id), paths(id))
        var specification = specification
        if await hasTermOnlyForItsTerminal(record), !specification.hasTerminal {
            specification.environment.insert("TERM", at: 0)
        }
        let process = try await runOnThread(named: "exec") { [specification] in
            try specification.process(
                configuration: Files.read(paths.configuration), size: size,
                user: specification.user.map { try Self.resolve($0, record, paths) })
        }
        await execStarts.enter()
        defer { execStarts.leave() }
        // It may have ended while others were started.
        try refuseExec(id)
        let runtime = runtimes.maker(of: id)
        // This names a runtime that was uninstalled meanwhile.
        if !runtime.hasMade(id) { _ = try runtimes.wanted(by: self.record(id).specification) }
        let started = try await conmon.exec(
            process, by: runtime, in: paths, of: self.record(id), streams: specification.streams,
            mergesErrors: mergesErrors,
            files: ExecFiles(path: "\(directories.execs)/\(Identifier.randomHex(bytes: 6))"),
            cgroup: monitorCgroupPath(id))
        if let size { started.output?.resize(size) }
        return started
    }

    /// Whether neither the image nor the user has set the container's `TERM`.
    private func hasTermOnlyForItsTerminal(_ record: ContainerRecord) async -> Bool {
        guard record.specification.hasTerminal, let image = try? await images.image(named: record.image.description)
        else { return false }
        let given = (image.configuration.execution?.environment ?? []) + record.specification.environment
        return !given.contains { $0.hasPrefix(bytes: "TERM=") }
    }

    /// Throws where a container takes no further process now.
    func refuseExec(_ id: String) throws {
        switch try record(id).state {
        case .running: return
        case .paused:
            throw EngineError(.conflict, "Container \(id) is paused, unpause the container before exec")
        case .created, .starting, .exited: throw EngineError(.conflict, "Container \(id) is not running")
        }
    }

    /// By the container's files as they are now.
    private static func resolve(
        _ user: String, _ record: ContainerRecord, _ paths: ContainerPaths
    ) throws -> RuntimeConfiguration.Process.User {
        try UserResolver(in: RootDirectory(path: paths.root))
            .resolve(user, additionalGroups: record.specification.groups)
    }
}
