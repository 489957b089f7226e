import DockerAPI
import Glibc
import Platform
import Synchronization

/// The tasks that send the output of containers to log servers: one for each container that has lines left to send.
final class LogForwarders: Sendable {
    /// How long the removal of a container waits until its last lines are sent.
    static let lastLines: Duration = .seconds(5)

    private struct Forwarding {
        var task: Task<Void, Never>
        /// Resolved when the task has ended. It also tells this forwarding from a later one of the same container ID.
        var end: Promise<Void>
        /// Whether the container has started again. The task may have seen the end of the log before that.
        var hasRestarted = false
    }

    private let loop: EventLoop
    private let active = Mutex<[String: Forwarding]>([:])

    init(loop: EventLoop) { self.loop = loop }

    /// Sends a container's output if its log driver has a server.
    ///
    /// - Parameter hasEnded: whether the container writes no more.
    func begin(_ record: ContainerRecord, log: ContainerLog, hasEnded: @escaping @Sendable () async -> Bool) {
        let settings = record.specification.logSettings
        guard settings.driver.forwards, let destination = try? LogDestination(settings) else { return }
        let forwarder = LogForwarder(
            source: LogSource(record, options: settings.options, host: Self.hostname), destination: destination,
            log: log, loop: loop)
        begin(record.id) { await forwarder.run(hasEnded: hasEnded) }
    }

    /// - Parameter send: sends the remaining lines up to the container's end. It is called again if the container has restarted.
    func begin(_ id: String, send: @escaping @Sendable () async -> Void) {
        active.withLock { active in
            guard active[id] == nil else {
                active[id]?.hasRestarted = true
                return
            }
            let end = Promise<Void>()
            // Ends after the container, or is cancelled by `finish`.
            let task = Task {
                repeat { await send() } while !endUnlessRestarted(id, end)
                end.resolve(())
            }
            active[id] = Forwarding(task: task, end: end)
        }
    }

    private func endUnlessRestarted(_ id: String, _ end: Promise<Void>) -> Bool {
        active.withLock { active in
            guard let forwarding = active[id], forwarding.end === end else { return true }
            active[id] = forwarding.hasRestarted ? Forwarding(task: forwarding.task, end: end) : nil
            return !forwarding.hasRestarted
        }
    }

    func isSending(_ id: String) -> Bool { active.withLock { $0[id] != nil } }

    /// Waits until the last lines of a container that has ended are sent, for `lastLines` at most.
    func finish(_ id: String) async {
        guard let end = active.withLock({ $0[id]?.end }) else { return }
        let timer = loop.schedule(after: Self.lastLines) { end.resolve(()) }
        await end.value
        timer.cancel()
        active.withLock { $0.removeValue(forKey: id) }?.task.cancel()
    }

    static let hostname: String = {
        var buffer = [CChar](repeating: 0, count: 256)
        guard gethostname(&buffer, buffer.count - 1) == 0 else { return "localhost" }
        return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }()
}
