import CLinux
import DockerAPI
import Glibc
import Platform

/// Starts conmon, the monitor of one container: it runs the runtime, owns the container's output and its exit code, and
/// outlives this daemon.
///
/// Source: conmon(8); it writes `{"pid": N}` (or -1 with a message) to `_OCI_SYNCPIPE` when `create` is done, which is
/// after its own first process has exited.
struct Conmon: Sendable {
    /// Once on its way, a monitor has this long to make its container.
    static let creationTimeout: Duration = .seconds(60)

    /// The first version with `-l passthrough`. Earlier ones take the word for a file name, and the output of `exec` is lost.
    private static let oldestVersion = [2, 0, 31]

    private struct Report: Decodable {
        var pid: Int32?
        var message: String?
    }

    let path: String
    let directories: ContainerDirectories
    let cgroups: Cgroups
    let loop: EventLoop

    /// Finds the program (a name on PATH, or a path).
    ///
    /// - Throws: `EngineError.unsupported` if it is missing or too old.
    init(
        _ name: String, directories: ContainerDirectories, cgroups: Cgroups, loop: EventLoop
    ) async throws {
        path = try Program(name).require()
        self.directories = directories
        self.cgroups = cgroups
        self.loop = loop
        let output = try await ChildProcess.run(.init(path, ["--version"]), timeout: .seconds(10), loop: loop)
        try Self.checkVersion(output.stdoutText, of: path)
    }

    /// Refuses a conmon that is too old, by the output of `--version`. A version in an unknown form is accepted.
    static func checkVersion(_ output: String, of path: String) throws(EngineError) {
        guard let version = output.cut(bytes: "conmon version ").after?.cut(byte: "\n").before else { return }
        let numbers = version.utf8.split { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            .compactMap { Int(String(decoding: $0, as: UTF8.self)) }
        guard numbers.count >= oldestVersion.count, numbers.lexicographicallyPrecedes(oldestVersion) else { return }
        let oldest = oldestVersion.map(String.init).joined(separator: ".")
        throw EngineError(
            .unsupported,
            "\(path) has version \(version.prefix(40)), which loses the output of exec and of health checks. "
                + "Install conmon \(oldest) or newer")
    }

    /// Makes the container of the bundle at `paths`; answers the process that waits to become its first one.
    func create(
        _ record: ContainerRecord, by runtime: OCIRuntime, paths: ContainerPaths, cgroup: String
    ) async throws -> (container: Int32, monitor: Int32) {
        // On a thread of its own: the kernel takes some 10 ms to put the monitor into its control groups.
        let (child, report) = try await runOnThread(named: "conmon") {
            let (child, reader) = try spawn(record, runtime, paths: paths, cgroup: cgroup)
            return (child, Result { try Self.report(from: reader, loop.time) })
        }
        do {
            let pid = try report.get()
            _ = await child.wait()
            return (pid, try monitorPid(paths))
        } catch {
            _ = await child.wait()
            // A monitor that hangs over its runtime must not wait for ever.
            if let pid = try? monitorPid(paths), let monitor = ProcessIdentity(pid: pid) { monitor.signal(SIGKILL) }
            throw error
        }
    }

    /// Answers the process, and the descriptor that its report comes from: the caller's to close.
    private func spawn(
        _ record: ContainerRecord, _ runtime: OCIRuntime, paths: ContainerPaths, cgroup: String
    ) throws -> (ChildProcess, Int32) {
        var arguments = [
            "-c", record.id, "-u", record.id, "-n", record.name, "-r", runtime.path,
            "-b", paths.bundle, "-p", paths.pidFile, "--conmon-pidfile", paths.monitorPidFile,
            "-l", record.specification.logSettings.driver == .none ? "none" : "k8s-file:\(paths.log)", "--exit-dir",
            directories.exits, "--persist-dir", paths.persistDirectory,
            "--socket-dir-path", directories.sockets, "--no-sync-log",
        ]
        arguments += runtime.flags.flatMap { ["--runtime-arg", $0] }
        if record.specification.hasTerminal { arguments.append("-t") }
        if record.specification.isStdinOpen { arguments.append("-i") }
        if !record.specification.closesInput { arguments.append("--leave-stdin-open") }
        var command = ChildProcess.Command(path, arguments, environment: environment)
        command.isSessionLeader = true
        if runtime.inheritsNetwork(of: record.specification) {
            command.networkNamespace = record.specification.network.namespacePath
        }
        // It writes a file named oom where it stands, besides the one in the persist directory.
        command.workingDirectory = paths.bundle
        command.cgroups = try cgroups.makeAccountingGroups(cgroup)
        var ends: [Int32] = [-1, -1]
        try checked(cl_pipe2(&ends, O_CLOEXEC), "pipe2")
        defer { close(ends[1]) }
        command.descriptors = [3: ends[1]]
        do {
            return (try ChildProcess.spawn(command, loop: loop), ends[0])
        } catch {
            close(ends[0])
            throw error
        }
    }

    var environment: [String: String] {
        // Without a locale of UTF-8 it refuses paths with other letters than those of ASCII.
        var result = ["_OCI_SYNCPIPE": "3", "LC_ALL": "C.UTF-8"]
        for name in ["PATH", "XDG_RUNTIME_DIR"] {
            if let value = getenv(name) { result[name] = String(cString: value) }
        }
        return result
    }

    private func monitorPid(_ paths: ContainerPaths) throws -> Int32 {
        let text = try Files.readText(paths.monitorPidFile, limit: 64).trimmed
        guard let pid = Int32(text) else { throw EngineError(.runtime, "conmon did not report a process ID") }
        return pid
    }

    /// Waits for conmon's line. Takes the descriptor over.
    private static func report(from descriptor: Int32, _ time: any TimeSource) throws -> Int32 {
        let pipe = Descriptor(owning: descriptor)
        var poll = pollfd(fd: pipe.rawValue, events: Int16(POLLIN), revents: 0)
        var bytes: [UInt8] = []
        let deadline = time.nanoseconds + creationTimeout.nanoseconds
        while !bytes.contains(UInt8(ascii: "\n")), bytes.count < 64 * 1024 {
            let left = (deadline - time.nanoseconds) / 1_000_000
            guard left > 0 else { throw EngineError(.runtime, "the runtime did not create the container in time") }
            if Glibc.poll(&poll, 1, Int32(min(left, 60_000))) <= 0 { continue }
            let part = try Files.read(pipe.rawValue, upTo: 4096, "conmon's report")
            if part.isEmpty { break }
            bytes += part
        }
        guard !bytes.isEmpty, let report = try? JSON.decode(Report.self, from: bytes) else {
            throw EngineError(.runtime, "conmon exited without an error message")
        }
        guard let pid = report.pid, pid > 0 else {
            let reason = readable(report.message ?? "unknown reason")
            let ofProgram = StartFailure.reason(reason)
            throw EngineError(
                ofProgram == nil ? .runtime : .invalid, "the container could not be created: \(reason)",
                reason: ofProgram)
        }
        return pid
    }

    /// The runtime's message out of its log line: `time=... level=error msg="..."`, JSON from runsc, or the line itself from crun.
    static func readable(_ message: String) -> String {
        guard let text = message.cut(bytes: "msg=\"").after ?? message.cut(bytes: #"{"msg":""#).after else {
            return StartFailure.inFamiliarWords(String(message.trimmed.prefix(1_000)))
        }
        var result = ""
        var isEscaped = false
        for character in text {
            if isEscaped {
                result.append(character == "n" ? "\n" : character)
                isEscaped = false
            } else if character == "\\" {
                isEscaped = true
            } else if character == "\"" {
                break
            } else {
                result.append(character)
            }
        }
        return String(result.prefix(1_000))
    }
}
