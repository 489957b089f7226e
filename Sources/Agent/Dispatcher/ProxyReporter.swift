import Model
import Platform
import Proxy

/// Tells the leader of one connection the state and the traffic of the node's proxy.
struct ProxyReporter: Sendable {
    private let proxy: NodeProxy
    private let changes = Signal()

    /// To be made before the leader can send a table.
    init?(of proxy: NodeProxy?) async {
        guard let proxy else { return nil }
        self.proxy = proxy
        await proxy.report(to: changes)
    }

    func run(_ connection: any DispatcherConnection) async throws {
        var told: ProxyReport?
        for await _ in changes.wakes {
            if let report = await proxy.report, report != told {
                told = report
                try await connection.send(.proxy(report))
            }
            if let traffic = await proxy.takeTraffic() { try await connection.send(.traffic(traffic)) }
        }
        throw CancellationError()
    }
}
