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
    func connectClients(_ id: String, _ process: ProcessIdentity?) {
        if let size = table[id]?.specification.terminalSize { try? tellSize(size, id) }
        let bundle = paths(id).bundle
        for promise in awaitedStreams.take(id) {
            do {
                promise.resolve(try MonitorConnection(bundle: bundle, process: process, loop: loop))
            } catch {
                // It was over before the client came.
                promise.resolve(nil)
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
