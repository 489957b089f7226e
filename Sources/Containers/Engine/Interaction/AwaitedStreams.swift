/// Clients that have attached to containers which do not run yet.
struct AwaitedStreams {
    /// Holds a promise only as long as its client does.
    private struct Client {
        weak var promise: Promise<MonitorConnection?>?
    }

    /// Clients for each container: fewer than the backlog of conmon's socket.
    private static let limit = 8

    private var clients: [String: [Client]] = [:]

    mutating func add(_ promise: Promise<MonitorConnection?>, for id: String) throws(EngineError) {
        let waiting = (clients[id] ?? []).filter { $0.promise != nil }
        guard waiting.count < Self.limit else {
            throw EngineError(.conflict, "\(waiting.count) clients wait for container \(id) already")
        }
        clients[id] = waiting + [Client(promise: promise)]
    }

    func hasClients(_ id: String) -> Bool { clients[id] != nil }

    /// Removes and returns the clients of a container.
    mutating func take(_ id: String) -> [Promise<MonitorConnection?>] {
        (clients.removeValue(forKey: id) ?? []).compactMap(\.promise)
    }

    /// Tells the clients that the container will not start.
    mutating func dismiss(_ id: String) {
        for promise in take(id) { promise.resolve(nil) }
    }
}
