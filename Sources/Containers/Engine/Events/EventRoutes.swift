public import Access
import DockerAPI
import HTTP
import Model
import Platform

/// The Engine API's `GET /events`.
public struct EventRoutes: Sendable {
    private let events: EngineEvents

    public init(events: EngineEvents) { self.events = events }

    /// Adds `/events` to the API.
    public func register(in routes: inout APIRoutes) {
        routes.node.get("/events", .read(.cluster, .all)) { try respond(to: $0) }
    }

    private func respond(to request: HTTPRequest) throws -> HTTPResponse {
        let query = request.query
        guard let filters = QueryFilters(query["filters"]) else {
            throw HTTPError(.badRequest, "invalid filters: \(query["filters"]?.prefix(200) ?? "")")
        }
        let filter = try EventFilter(filters)
        let since = try Self.instant(query["since"])
        let until = try Self.instant(query["until"])
        if let since, let until, until < since {
            throw HTTPError(.badRequest, "`since` time (\(since)) cannot be after `until` time (\(until))")
        }
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { [events] writer in
                let (recent, following) = events.listen()
                if since != nil || until != nil {
                    for event in recent where event.at >= since ?? .zero && event.at <= until ?? event.at {
                        if filter.includes(event) { try await writer.write(json: EventMessage(event)) }
                    }
                }
                let left = until.map { $0 - events.time.wall }
                if let left, left <= .zero { return }
                try await Self.send(following, filter, to: writer, atMost: left, events.time)
            })
    }

    /// Sends what happens until the client leaves, or for so long.
    private static func send(
        _ events: AsyncStream<EngineEvent>, _ filter: EventFilter, to writer: HTTPBodyWriter, atMost limit: Duration?,
        _ time: any TimeSource
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                for await event in events where filter.includes(event) {
                    try await writer.write(json: EventMessage(event))
                }
            }
            if let limit { group.addTask { try await time.sleep(for: limit) } }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    /// Seconds since 1970 or RFC 3339; nil if nothing is asked. Zero is an instant: it asks for all there is.
    private static func instant(_ text: String?) throws -> Timestamp? {
        guard let text, !text.isEmpty else { return nil }
        if text == "0" { return Timestamp(seconds: 0) }
        guard let instant = LogTime.parse(text) else {
            throw HTTPError(.badRequest, "invalid time: \(text.prefix(80))")
        }
        return instant
    }
}

/// An event as the Engine API writes it (`EventMessage`).
struct EventMessage: Encodable {
    struct Actor: Encodable {
        var id: String
        var attributes: [String: String]
        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case attributes = "Attributes"
        }
    }

    /// Action, ID and image once more, as clients of the first versions read them; for containers and images.
    var status: String?
    var id: String?
    var from: String?
    var type: String
    var action: String
    var actor: Actor
    var scope: String
    var time: Int64
    var nanoseconds: Int64

    enum CodingKeys: String, CodingKey {
        case status, id, from, scope, time
        case type = "Type"
        case action = "Action"
        case actor = "Actor"
        case nanoseconds = "timeNano"
    }

    init(_ event: EngineEvent) {
        type = event.type
        action = event.action
        actor = Actor(id: event.id, attributes: event.attributes)
        scope = event.scope.rawValue
        time = event.at.seconds
        nanoseconds = event.at.seconds &* 1_000_000_000 &+ Int64(event.at.nanoseconds)
        guard type == "container" || type == "image" else { return }
        status = action
        id = event.id
        if type == "container" { from = event.attributes["image"] }
    }
}
