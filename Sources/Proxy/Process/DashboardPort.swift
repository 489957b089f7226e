import Model
import Platform

/// The port in HAProxy's namespace that is the target of the dashboard's route. It is open while the table has that route.
struct DashboardPort: Sendable {
    let loop: EventLoop
    let sandbox: @Sendable () async throws -> String
    let onVisit: @Sendable (any ByteStream) async -> Void
    private(set) var listener: SocketListener?

    mutating func follow(_ table: ProxyTable) async throws {
        guard table.routes.values.contains(where: \.isDashboard) else { return close() }
        guard listener == nil else { return }
        listener = try await NetworkNamespace.open(try await sandbox()).perform { [loop, onVisit] in
            try SocketListener(on: .ipv4(.loopback, ProxyRoute.dashboardPort), loop: loop) { stream in
                // Ends with the connection.
                Task {
                    await onVisit(stream)
                    stream.close()
                }
            }
        }
    }

    mutating func close() { listener.take()?.close() }
}
