import CLinux
import Glibc
import Platform

extension Conmon {
    /// Runs a program with another `oom_score_adj`. It is part of util-linux.
    private static let choom = "/usr/bin/choom"

    /// Starts a process in a running container. conmon only waits for its end: the process gets its streams from here
    /// (`-l passthrough`), or a terminal that the runtime hands over.
    ///
    /// - Parameters:
    ///   - process: what the runtime is told of it, see `ExecSpecification.process`.
    ///   - streams: that are connected; without a terminal.
    ///   - mergesErrors: has the process write errors to its output.
    ///   - files: are there only while it starts.
    func exec(
        _ process: RuntimeConfiguration.Process, by runtime: OCIRuntime, in paths: ContainerPaths,
        of record: ContainerRecord,
        streams: ExecSpecification.Streams, mergesErrors: Bool, files: ExecFiles, cgroup: String
    ) async throws -> ExecProcess {
        defer { files.remove() }
        let hasTerminal = process.terminal == true
        let wanted = hasTerminal ? [] : streams
        let (console, child) = try await runOnThread(named: "exec") {
            try Files.write(files.process, JSON.encode(process), mode: 0o600)
            let console = hasTerminal ? try ConsoleSocket(path: files.console) : nil
            return (
                console,
                try spawnExec(record, runtime, paths, wanted, mergesErrors, files, cgroup, process.oomScoreAdj ?? 0)
            )
        }
        let owner = record.specification.users?.outside(process.user.uid) ?? process.user.uid
        async let terminal = terminal(from: console, for: runtime.kind == .crun && process.user.uid != 0 ? owner : nil)
        defer { console?.close() }
        let beginning = loop.time.monotonic
        let timer = loop.schedule(after: Self.creationTimeout) { try? child.monitor.signal(SIGKILL) }
        defer { timer.cancel() }
        guard let report = try? await child.reports.next(), report.data > 0 else {
            try? child.monitor.signal(SIGKILL)
            _ = await child.monitor.wait()
            let isLate = loop.time.monotonic - beginning >= Self.creationTimeout
            let reason = isLate ? "the process did not start within \(Self.creationTimeout)" : files.failure
            throw EngineError(.runtime, "OCI runtime exec failed: \(reason)")
        }
        console?.close()
        let ends = try await terminal
        let (input, output) = (ends?.input ?? child.input, ends?.output ?? child.output)
        let inside =
            runtime.sharesKernel
            ? nil : (try? Files.readText(files.sandboxPid, limit: 64)).flatMap { Int32($0.trimmed) }
        return ExecProcess(
            pid: report.data, input: input, output: output, errors: child.errors, monitor: child.monitor,
            reports: child.reports
        ) {
            if let inside { try? await runtime.kill(process: inside, in: record.id) }
        }
    }

    private func terminal(from console: ConsoleSocket?, for owner: uid_t?) async throws -> (
        input: PipeEnd, output: PipeEnd
    )? {
        guard let console else { return nil }
        return try await runOnThread(named: "terminal") {
            let terminal = try console.receive(for: owner)
            let copy = Descriptor(owning: try checked(fcntl(terminal.rawValue, F_DUPFD_CLOEXEC, 3), "fcntl"))
            return (
                try PipeEnd(owning: copy, for: .writable, loop: loop),
                try PipeEnd(owning: terminal, for: .readable, loop: loop)
            )
        }
    }

    private struct ExecChild: Sendable {
        var monitor: ChildProcess
        var reports: ConmonReports
        var input: PipeEnd?
        var output: PipeEnd?
        var errors: PipeEnd?
    }

    /// The child's ends of the pipes are closed when this returns.
    private func spawnExec(
        _ record: ContainerRecord, _ runtime: OCIRuntime, _ paths: ContainerPaths, _ streams: ExecSpecification.Streams,
        _ mergesErrors: Bool,
        _ files: ExecFiles, _ cgroup: String, _ killScore: Int
    ) throws -> ExecChild {
        let (id, limits) = (record.id, ResourceLimits.all(besides: record.specification.resourceLimits))
        var arguments = ["--api-version", "1", "--sync", "-e", "--exec-process-spec", files.process]
        // `crun exec` 1.8 ignores `oomScoreAdj`, so the process would outlive all containers. It passes on the score that it starts with.
        let wrapper: [String] =
            killScore > 0 && Files.exists(Self.choom) ? [Self.choom, "--adjust=\(killScore)", "--"] : []
        let call: [String] = wrapper + [runtime.path] + runtime.flags + ["--log=\(files.log)"]
        arguments += ["-c", id, "-u", id, "-n", id, "-r", call[0], "-p", files.pid]
        arguments += call.dropFirst().map { "--runtime-arg=\($0)" }
        arguments += ["-l", "passthrough", "--no-sync-log"]
        if !runtime.sharesKernel { arguments += ["--runtime-opt", "--internal-pid-file=\(files.sandboxPid)"] }
        if Files.exists(files.console) { arguments += ["--runtime-opt", "--console-socket=\(files.console)"] }
        var command = ChildProcess.Command(path, arguments, environment: environment)
        // `runc exec` gives a process the limit that runc itself began with, whatever it is told (opencontainers/runc 4195). Built
        // with Go 1.19 to 1.19.8, it raises the soft limit to the hard one in half of the cases, and nothing here can prevent it.
        command.openFiles = limits.first { $0.type == "RLIMIT_NOFILE" }.map { ($0.soft, $0.hard) }
        if runtime.inheritsNetwork(of: record.specification) {
            guard let process = record.process else { throw EngineError(.conflict, "Container \(id) is not running") }
            command.networkNamespace = "/proc/\(process.pid)/ns/net"
        }
        command.workingDirectory = paths.bundle
        command.cgroups = try cgroups.makeAccountingGroups(cgroup)
        let report = try ChildPipe(toChild: false, loop: loop)
        let input = streams.contains(.input) ? try ChildPipe(toChild: true, loop: loop) : nil
        let output = streams.contains(.output) ? try ChildPipe(toChild: false, loop: loop) : nil
        let errors = streams.contains(.errors) ? try ChildPipe(toChild: false, loop: loop) : nil
        command.descriptors = [3: report.child.rawValue]
        if let input { command.descriptors[0] = input.child.rawValue }
        if let output { command.descriptors[1] = output.child.rawValue }
        if let errors { command.descriptors[2] = errors.child.rawValue }
        if mergesErrors { command.descriptors[2] = command.descriptors[1] }
        let monitor = try ChildProcess.spawn(command, loop: loop)
        withExtendedLifetime((report, input, output, errors)) {}
        return ExecChild(
            monitor: monitor, reports: ConmonReports(report.end), input: input?.end, output: output?.end,
            errors: errors?.end)
    }
}

/// A pipe to or from a child process. The child's end is closed here with this object.
private final class ChildPipe: Sendable {
    let child: Descriptor
    let end: PipeEnd

    init(toChild: Bool, loop: EventLoop) throws {
        var ends: [Int32] = [-1, -1]
        try checked(cl_pipe2(&ends, O_CLOEXEC), "pipe2")
        child = Descriptor(owning: ends[toChild ? 0 : 1])
        end = try PipeEnd(
            owning: Descriptor(owning: ends[toChild ? 1 : 0]), for: toChild ? .writable : .readable, loop: loop)
    }
}

/// The files by which conmon and the runtime are told of a process that is about to start in a container.
struct ExecFiles: Sendable {
    let process: String
    let pid: String
    /// The process's number inside a sandbox.
    let sandboxPid: String
    let console: String
    let log: String

    /// - Parameter path: without an extension. Short, because a socket's path has 107 bytes.
    init(path: String) {
        process = path + ".json"
        pid = path + ".pid"
        sandboxPid = path + ".in"
        console = path + ".tty"
        log = path + ".log"
    }

    func remove() { for path in [process, pid, sandboxPid, console, log] { unlink(path) } }

    /// The runtime's error message.
    var failure: String {
        let text = (try? Files.readText(log, limit: 1 << 20)) ?? ""
        let lines = text.split(byte: "\n")
        guard let line = lines.last(where: { $0.contains("level=error") }) ?? lines.last else {
            return "unknown reason"
        }
        return Conmon.readable(String(line))
    }
}
