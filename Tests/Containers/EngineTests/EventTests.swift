import Access
import DockerAPI
import Foundation
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Engine

@Suite(.timeLimit(.minutes(15))) struct EventTests {
    private func lines(_ events: EngineEvents, _ query: [(String, String)]) async throws -> [[String: Any]] {
        let routes = APIRoutes { routes in
            EventRoutes(events: events).register(in: &routes)
        }
        let router = Router(unchecked: routes.all)
        let response = try await router.respond(to: HTTPRequest(.get, "/events", query: query))
        let bytes = try await response.body.collect(upTo: 1 << 20)
        return try bytes.split(separator: UInt8(ascii: "\n")).map {
            try #require(try JSONSerialization.jsonObject(with: Data($0)) as? [String: Any])
        }
    }

    /// scenarios.md, Logs and streams: 300 events.
    @Test func theNewestAreReplayedInOrderWhenTheyAreAskedFor() async throws {
        let events = EngineEvents(time: SystemTime())
        for number in 0..<300 {
            events.post(
                EngineEvent("container", "start", id: "c\(number)", at: Timestamp(seconds: Int64(1_000 + number))))
        }
        let all = try await lines(events, [("since", "0"), ("until", "2000")])
        #expect(all.map { $0["id"] as? String } == (44..<300).map { "c\($0)" })
        let some = try await lines(events, [("since", "1100"), ("until", "1102.5")])
        #expect(some.map { $0["time"] as? Int } == [1_100, 1_101, 1_102])
        // Without `since` nothing old comes.
        let soon = "\(WallClock.now() + .milliseconds(200))"
        #expect(try await lines(EngineEvents(time: SystemTime()), [("until", soon)]).isEmpty)
        for bad in [[("since", "2000"), ("until", "1000")], [("since", "yesterday")], [("filters", "[")]] {
            await #expect(throws: HTTPError.self) { _ = try await lines(events, bad) }
        }
    }

    /// scenarios.md, Logs and streams: a client that does not read blocks neither the engine nor other clients.
    @Test func slowEventListenerIsDisconnected() async throws {
        let events = EngineEvents(time: SystemTime())
        let (_, slow) = events.listen()
        let (_, other) = events.listen()
        let read = Atomic(0)
        let reader = Task {
            for await _ in other where read.wrappingAdd(1, ordering: .relaxed).newValue == 5_000 { break }
        }
        for number in 0..<5_000 {
            events.post("container", "start", id: "c\(number)")
            if number % 1_000 == 0 { try await eventually { read.load(ordering: .relaxed) == number + 1 } }
        }
        await reader.value
        #expect(read.load(ordering: .relaxed) == 5_000)
        var count = 0
        for await _ in slow { count += 1 }
        #expect(count == EngineEvents.backlog)
    }

    @Test(
        arguments: [
            ("{\"type\":[\"container\"]}", ["start", "health_status: healthy"]),
            ("{\"event\":{\"start\":true}}", ["start"]),
            ("{\"event\":[\"health_status\"]}", ["health_status: healthy"]),
            ("{\"container\":[\"we\"]}", ["start", "health_status: healthy"]),
            ("{\"container\":[\"abc\"],\"event\":[\"start\"]}", ["start"]),
            ("{\"image\":[\"nginx\"]}", ["start", "health_status: healthy", "tag"]),
            ("{\"image\":[\"nginx:1\"],\"type\":[\"image\"]}", ["tag"]),
            ("{\"label\":[\"role=web\"]}", ["start"]),
            ("{\"scope\":[\"swarm\"]}", ["update"]),
            ("{\"service\":[\"shop\"]}", ["update"]),
            ("{\"network\":[\"other\"]}", []),
        ] as [(String, [String])])
    func filters(_ text: String, _ expected: [String]) async throws {
        let events = EngineEvents(time: SystemTime())
        let container = ["name": "web", "image": "nginx:1"]
        events.post(
            "container", "start", id: "abcdef", attributes: container.merging(["role": "web"]) { $1 })
        events.post("container", "health_status: healthy", id: "abcdef", attributes: container)
        events.post("image", "tag", id: "sha256:1", attributes: ["name": "nginx:1"])
        events.post(
            EngineEvent(
                "service", "update", id: "s1", attributes: ["name": "shop"], scope: .swarm, at: Timestamp(seconds: 1)))
        let found = try await lines(events, [("since", "0"), ("until", "\(WallClock.now())"), ("filters", text)])
        #expect(found.map { $0["Action"] as? String } == expected)
    }

    @Test func unknownFiltersAreRefused() {
        #expect(throws: EngineError.self) { _ = try EventFilter(#require(QueryFilters("{\"colour\":[\"red\"]}"))) }
    }

    /// Neither who posts nor who cancels a listener may wait for the other.
    @Test func listenersLeaveWhileEventsArePosted() async throws {
        let events = EngineEvents(time: SystemTime())
        let isOver = Mutex(false)
        async let posted = runOnThread(named: "poster") {
            var count = 0
            while !isOver.withLock({ $0 }) {
                events.post("container", "start", id: "c")
                count += 1
            }
            return count
        }
        for _ in 0..<3_000 {
            let (_, following) = events.listen()
            let listener = Task { for await _ in following {} }
            await Task.yield()
            listener.cancel()
            await listener.value
        }
        isOver.withLock { $0 = true }
        #expect(try await posted > 0)
    }
}
