import Access
import HTTP
import Model
import Platform

/// Connections to a container's ports and from its network. They reach what a command in the container reaches, and need its rights.
extension ContainerRoutes {
    func registerConnections(in routes: inout APIRoutes) {
        routes.container.get("/containers/{id}/listeners", .read(.container, .byLabels)) { request in
            try .json(try await dialer(of: find(request)).listeners().map(\.description))
        }
        routes.container.post("/containers/{id}/forward/{port}", .write(.container, .byLabels, reach: .possible)) {
            try await forward($0)
        }
        routes.container.post("/containers/{id}/trial", .write(.container, .byLabels, reach: .possible)) { request in
            let (dialer, port) = (try await dialer(of: enter(request)), try request.query["port"].map(Self.port))
            return try .json(try await dialer.trial(of: request.query["host"] ?? "", port: port))
        }
    }

    private func forward(_ request: HTTPRequest) async throws -> HTTPResponse {
        let port = try Self.port(try request.capture("port"))
        let server = try await dialer(of: enter(request)).connect(toPort: port, loop: engine.loop)
        return .hijack(request) { [loop = engine.loop] client in
            defer { server.close() }
            await server.relay(with: client, on: loop)
        }
    }

    private func dialer(of record: ContainerRecord) async throws -> ContainerDialer {
        guard engine.runtimes.maker(of: record.id).kind != .runsc else {
            throw EngineError(
                .unsupported,
                "gVisor has a network stack of its own, which the node cannot enter. Use 'clusterctl exec'")
        }
        return try ContainerDialer(record)
    }

    private static func port(_ text: String) throws -> UInt16 {
        guard let port = UInt16(text), port > 0 else {
            throw HTTPError(.badRequest, "the port must be a number from 1 to 65535, not '\(text.prefix(20))'")
        }
        return port
    }
}
