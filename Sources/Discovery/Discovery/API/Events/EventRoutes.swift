import DockerAPI
import HTTP
import Platform
import Store

/// `/v1/event/...`, on the leader.
struct EventRoutes {
    private enum Limits {
        static let textBytes = 256
        static let payloadBytes = 4_096
    }

    let cluster: any DiscoveryCluster

    private var log: EventLog { cluster.watches.events }

    /// `PUT /v1/event/fire/:name`
    nonisolated(nonsending) func fire(_ name: String, _ request: HTTPRequest) async throws -> DiscoveryAnswer {
        guard !name.isEmpty else { throw HTTPError(.badRequest, "Missing name") }
        func text(_ name: String) throws -> String {
            let text = request.query[name] ?? ""
            guard text.utf8.count <= Limits.textBytes else {
                throw HTTPError(.badRequest, "'\(name)' is longer than \(Limits.textBytes) bytes")
            }
            // A mistake in it would show nowhere else.
            _ = try RegularExpression(consul: text)
            return text
        }
        guard name.utf8.count <= Limits.textBytes else {
            throw HTTPError(.badRequest, "the event's name is longer than \(Limits.textBytes) bytes")
        }
        let event = UserEvent(
            id: SessionRoutes.uuid(randomBytes(16)), name: name,
            payload: try await request.body.collect(upTo: Limits.payloadBytes), nodeFilter: try text("node"),
            serviceFilter: try text("service"), tagFilter: try text("tag"))
        let fired = try await fire(event)
        var json = JSONWriter()
        fired.write(to: &json)
        return DiscoveryAnswer(index: fired.index, body: json.bytes)
    }

    private nonisolated(nonsending) func fire(_ event: UserEvent) async throws -> UserEvent {
        let (_, output) = try await cluster.propose(EventCommand.command(event))
        var fired = event
        var reader = ByteReader(output[...])
        fired.time = try reader.integer()
        return fired
    }

    /// `GET /v1/event/list?name=`
    nonisolated(nonsending) func list(_ query: HTTPQuery) async throws -> DiscoveryAnswer {
        let options = try ReadOptions(query)
        let name = query["name"].flatMap { $0.isEmpty ? nil : $0 }
        let events =
            if let index = options.index {
                try await log.events(named: name, otherThan: index, within: options.waitWithJitter)
            } else {
                log.events(named: name)
            }
        var json = JSONWriter()
        json.list(events) { $1.write(to: &$0) }
        return DiscoveryAnswer(index: events.index, body: json.bytes)
    }
}
