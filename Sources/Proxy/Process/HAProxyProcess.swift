import Glibc
import Platform

/// The node's HAProxy: a master that outlives the daemon, and its workers.
struct HAProxyProcess: Sendable {
    /// HAProxy has read its files and refuses them. After a reload, the former worker goes on.
    struct Refusal: Error, CustomStringConvertible {
        let messages: String

        var description: String {
            let alert = messages.lines.first { $0.hasPrefix("[ALERT]") } ?? "it gave no reason"
            return "HAProxy refuses its configuration: \(alert.cut(bytes: " : ").after ?? alert)"
        }
    }

    private enum Limits {
        /// Thousands of certificates take many seconds on a busy host.
        static let load: Duration = .seconds(120)
        /// The time limit for running requests, when the last route is gone or the ports change.
        static let stop: Duration = .seconds(2)
        static let poll: Duration = .milliseconds(10)
        static let messageBytes = 1 << 20
    }

    /// The path of the program; nil if it is not installed.
    static var program: String? { Program("haproxy").path }

    /// Changes when the program is upgraded.
    static var programInode: UInt64? {
        var status = stat()
        return program.flatMap { stat($0, &status) == 0 ? UInt64(status.st_ino) : nil }
    }

    let directory: String
    /// The master's.
    let pid: Int32

    /// Finds the master that an earlier daemon has started.
    static func find(in directory: String) -> HAProxyProcess? {
        guard Files.isDirectory(directory) else { return nil }
        return RunningProcess.all().lazy.filter { getsid($0.pid) == $0.pid && $0.sharesMounts }
            .map { HAProxyProcess(directory: directory, pid: $0.pid) }.first(where: \.isAlive)
    }

    var isAlive: Bool { RunningProcess(pid: pid)?.value(of: "-f") == "\(directory)/\(ProxyFiles.configuration)" }

    /// The ports that it was started with, with `PublicSockets.taken` for one that another program had.
    var ports: [UInt16]? {
        try? JSON.decode([UInt16].self, from: Files.read("\(directory)/\(ProxyFiles.ports)"))
    }

    /// Starts a master in a network namespace, and returns once its worker answers.
    ///
    /// - Parameter onExit: called when the master has ended.
    static func start(
        _ places: NodeProxy.Places, namespace: String, ports: [UInt16], loop: EventLoop,
        onExit: @escaping @Sendable () -> Void
    ) async throws -> HAProxyProcess {
        guard let program else { throw ProxyError("HAProxy is not installed. Run 'apt install haproxy'") }
        let directory = places.directory
        let (sockets, problems) = try await PublicSockets.open(ports, in: places.hostNamespace)
        let held = ports.map { problems[$0] == nil ? $0 : PublicSockets.taken }
        if problems.count == ports.count, let problem = problems[ports[0]] { throw ProxyError(problem) }
        try Files.write("\(directory)/\(ProxyFiles.ports)", try JSON.encode(held))
        let appending = O_WRONLY | O_CREAT | O_APPEND
        let messages = try Files.open("\(directory)/\(ProxyFiles.messages)", appending | O_TRUNC, mode: 0o600)
        let cgroups = try places.cgroup.map { try Cgroups.system.makeAccountingGroups($0) } ?? []
        let log = try LogWriter.start(for: places.accessLog, in: cgroups, loop: loop)
        var command = ChildProcess.Command(
            program,
            ["-W", "-S", "unix@\(ProxyFiles.masterSocket),mode,600", "-f", "\(directory)/\(ProxyFiles.configuration)"],
            environment: [:], workingDirectory: directory)
        (command.isSessionLeader, command.networkNamespace, command.cgroups) = (true, namespace, cgroups)
        command.descriptors = [1: log.rawValue, 2: messages.rawValue]
        for (index, socket) in sockets.enumerated() {
            command.descriptors[SharedSections.firstDescriptor + Int32(index)] = socket.descriptor.rawValue
        }
        let child = try ChildProcess.spawn(command, loop: loop)
        withExtendedLifetime(sockets) {}
        _ = consume log
        _ = consume messages
        let process = HAProxyProcess(directory: directory, pid: child.pid)
        let api = RuntimeAPI(directory: directory, loop: loop)
        let hasEnd = try await loop.time.poll(every: Limits.poll, within: Limits.load) {
            if child.status != nil { throw process.refusal }
            guard let worker = try? await api.processes().worker else { return false }
            return (try? await api.activeWorker()) == worker
        }
        guard hasEnd else {
            process.kill()
            throw ProxyError("HAProxy has not started within \(Limits.load)")
        }
        // Ends with the master, which may outlive this daemon.
        Task {
            _ = await child.wait()
            onExit()
        }
        return process
    }

    /// Has a new worker read the files, and returns once only that worker receives commands. The previous one finishes its requests.
    func reload(_ api: RuntimeAPI) async throws {
        let before = try await api.processes()
        let previous: Int32 = try await api.activeWorker()
        clearMessages()
        try await api.requestReload(within: Limits.load)
        let hasEnd = try await api.loop.time.poll(every: Limits.poll, within: Limits.load) {
            guard Glibc.kill(pid, 0) == 0 else { throw refusal }
            guard let after = try? await api.processes(), after.reloads > before.reloads else { return false }
            guard let worker = after.worker, worker != previous else { throw refusal }
            if after.formerWorkers.contains(previous), await api.isListening(former: previous) { return false }
            return (try? await api.activeWorker()) == worker
        }
        guard hasEnd else { throw ProxyError("HAProxy has not reloaded within \(Limits.load)") }
    }

    /// Ends master and workers, and returns once the ports are free.
    func stop(time: any TimeSource) async {
        if isAlive { Glibc.kill(pid, SIGUSR1) }
        _ = try? await time.poll(every: Limits.poll, within: Limits.stop) { !isAlive }
        kill()
        _ = try? await time.poll(every: Limits.poll, within: Limits.stop) { Glibc.kill(-pid, 0) != 0 }
    }

    func kill() { if isAlive { Glibc.kill(-pid, SIGKILL) } }

    /// Blocks for the milliseconds until the kernel has ended them, so that their ports and their control group are free.
    func killAndWait() {
        kill()
        for _ in 0..<Int(Limits.stop / Limits.poll) where isAlive { usleep(UInt32(Limits.poll.nanoseconds / 1000)) }
    }

    /// HAProxy writes a line for each change of a server.
    func clearMessages() { truncate("\(directory)/\(ProxyFiles.messages)", 0) }

    private var refusal: Refusal {
        Refusal(
            messages: (try? Files.readText("\(directory)/\(ProxyFiles.messages)", limit: Limits.messageBytes)) ?? "")
    }
}
