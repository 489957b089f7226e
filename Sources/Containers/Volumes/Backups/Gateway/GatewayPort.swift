import Engine
import HTTP
import Model
import Platform
import Synchronization

/// A worker's way to the `BackupGateway`: a loopback port for one run of restic, whose connections go to the leader.
final class GatewayPort: Sendable {
    /// Opens a connection to the leader with the purpose `backups`.
    typealias Dial = @Sendable () async throws -> any ByteStream

    private static let firstAnswerSeconds = 60
    private static let checkInterval: Duration = .seconds(30)
    /// An election or a restart of the target's server takes less time than these.
    private static let failedChecks = 4

    private let dial = Mutex<Dial?>(nil)

    /// - Parameter dial: nil when the node leaves its cluster.
    func connect(_ dial: Dial?) { self.dial.withLock { $0 = dial } }

    /// Opens the port. restic would repeat a refused request for minutes and drop its reason, so this asks the gateway first.
    ///
    /// - Returns: the listener, and the repository's address for restic.
    func open(to repository: BackupRepository, loop: EventLoop) async throws -> (listener: SocketListener, url: String)
    {
        let dial = try await check(repository, loop: loop)
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { local in
            // Ends when restic or the leader closes the connection.
            Task {
                defer { local.close() }
                guard let leader = try? await dial() else { return }
                await withDiscardingTaskGroup { group in
                    for (source, sink) in [(local, leader), (leader, local)] as [(any ByteStream, any ByteStream)] {
                        group.addTask {
                            _ = await source.pump(to: sink)
                            sink.close()
                        }
                    }
                }
            }
        }
        let password = BackupGateway.password(for: repository)
        return (listener, RcloneServer.url(port: listener.address.port ?? 0, password: password))
    }

    /// Waits until several checks in a row have failed, and returns the last error. restic would repeat each file ten times before it ends.
    static func outage(on time: any TimeSource, check: () async throws -> Void) async throws -> any Error {
        var failures = 0
        while true {
            try await time.sleep(for: checkInterval)
            do {
                try await check()
                failures = 0
            } catch {
                try Task.checkCancellation()
                failures += 1
                if failures == failedChecks { return error }
            }
        }
    }

    /// Has the leader read the configuration of the repository.
    ///
    /// - Returns: the way to the leader.
    @discardableResult
    func check(_ repository: BackupRepository, loop: EventLoop) async throws -> Dial {
        guard let dial = dial.withLock({ $0 }) else { throw EngineError(.conflict, "this node is in no cluster") }
        let password = BackupGateway.password(for: repository)
        let client = HTTPClient(host: "gateway", name: "the leader", loop: loop, connect: dial)
        defer { client.close() }
        let request = HTTPRequest(.get, "/config", headers: ["Authorization": RcloneServer.authorization(password)])
        let late = EngineError(
            .runtime, "\(repository.url) has not responded to the leader for \(Self.firstAnswerSeconds) s")
        let answer = try await withTimeLimit(.seconds(Self.firstAnswerSeconds), on: loop.time, orThrow: late) {
            try await client.send(request)
        }
        guard answer.status == .ok else {
            let reason = (try? await answer.decode([String: String].self))?["message"] ?? "rclone cannot read it"
            throw EngineError(
                [.notImplemented, .badRequest].contains(answer.status) ? .invalid : .runtime,
                "the leading manager cannot open \(repository.url): \(reason)")
        }
        return dial
    }
}
