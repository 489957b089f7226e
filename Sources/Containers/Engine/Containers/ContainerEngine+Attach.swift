import Glibc
import Platform

/// Clients that are connected to a container's own streams.
extension ContainerEngine {
    /// The streams of a container that runs; of another one once it is about to start, before its program writes a byte. Nil if that
    /// start fails, or the container is removed.
    ///
    /// Asked for before a client is answered: it may start the container as soon as it is.
    func streams(of id: String) throws -> Promise<MonitorConnection?> {
        let record = try record(id)
        let promise = Promise<MonitorConnection?>()
        switch record.state {
        case .running:
            promise.resolve(try MonitorConnection(bundle: paths(id).bundle, process: record.process, loop: loop))
        case .paused:
            throw EngineError(.conflict, "Container \(id) is paused, unpause the container before attach")
        case .created, .starting, .exited:
            try awaitedStreams.add(promise, for: id)
        }
        return promise
    }

    /// Connects the waiting clients to a container's new monitor, and sets the size of its terminal.
    @discardableResult
    func connectClients(_ id: String, _ process: ProcessIdentity?) -> [MonitorConnection] {
        if let size = table[id]?.specification.terminalSize { try? tellSize(size, id) }
        let bundle = paths(id).bundle
        return awaitedStreams.take(id).compactMap { promise in
            // This fails if the container has ended already.
            let connection = try? MonitorConnection(bundle: bundle, process: process, loop: loop)
            promise.resolve(connection)
            return connection
        }
    }

    /// Connects the waiting clients, and returns when the monitor has accepted them: a connection in its backlog gets no output.
    ///
    /// conmon sends no greeting, so its open sockets are counted. It has none, not even the listening one, once it has ended.
    func connectClientsBeforeStart(_ id: String, _ process: ProcessIdentity?, monitor pid: Int32) async throws {
        let monitor = awaitedStreams.hasClients(id) ? RunningProcess(pid: pid) : nil
        let earlier = monitor?.sockets ?? []
        let connections = connectClients(id, process)
        guard let monitor else { return }
        let time = loop.time
        let deadline = time.monotonic + Conmon.creationTimeout
        try await runOnThread(named: "attach") {
            while true {
                let sockets = monitor.sockets
                if sockets.isEmpty || sockets.subtracting(earlier).count >= connections.count { return }
                guard time.monotonic < deadline else {
                    throw EngineError(.runtime, "conmon did not accept the attached clients in time")
                }
                usleep(1_000)
            }
        }
    }

    /// Sets the size of a container's terminal, now or at its next start.
    func resize(_ id: String, to size: TerminalSize) throws {
        let record = try record(id)
        if record.specification.terminalSize != size { try update(id) { $0.terminalSize = size } }
        if record.isAlive, record.specification.hasTerminal { try tellSize(size, id) }
        tell("resize", id, ["height": "\(size.rows)", "width": "\(size.columns)"])
    }

    /// By conmon's control fifo: `WIN_RESIZE_EVENT` of its ctrl.c.
    private func tellSize(_ size: TerminalSize, _ id: String) throws {
        guard try record(id).specification.hasTerminal else { return }
        let fifo = try Files.open(paths(id).control, O_WRONLY | O_NONBLOCK)
        try Files.write(fifo.rawValue, Array("1 \(size.rows) \(size.columns)\n".utf8), paths(id).control)
    }
}

extension ContainerSpecification {
    /// Whether the end of a client's input is the end of the container's.
    var closesInput: Bool { isStdinOpen && !hasTerminal && closesStdinAfterFirst == true }
}
