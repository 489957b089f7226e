import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Dispatcher

@Suite(.timeLimit(.minutes(15))) struct ImageBrokerTests {
    private static func broker() -> ImageBroker {
        let broker = ImageBroker()
        let image = HeldImage(digest: "i", id: "id", names: ["app:1"], size: 1, storedAt: Timestamp(seconds: 1))
        broker.apply(ImageReport(isWhole: true, images: [image]), from: "a")
        return broker
    }

    private static func ask(_ broker: ImageBroker, _ blob: String, _ nodeID: String) async throws -> String? {
        try await broker.source(of: blob, in: "i", for: nodeID, avoiding: [])
    }

    /// Node "a" sends two blobs at a time. Whoever has one of them may go away, ask again or be done: the next gets its turn.
    @Test(arguments: ["gone", "again", "done", "failed"]) func aSenderIsFreeAgain(reason: String) async throws {
        let broker = Self.broker()
        #expect(try await Self.ask(broker, "x", "b") == "a")
        #expect(try await Self.ask(broker, "y", "b") == "a")
        let next = Task { try await Self.ask(broker, "z", "c") }
        // Else whoever asks again may come first.
        try await eventually { broker.waiting == 1 }
        var again: Task<String?, any Error>?
        switch reason {
        case "gone": broker.forget("b")
        case "again": again = Task { try await Self.ask(broker, "x", "b") }
        case "done": broker.end("x", to: "b", isComplete: true)
        default: broker.end("x", to: "b", isComplete: false)
        }
        #expect(try await next.value == "a")
        // Whoever asked again waits for its turn.
        broker.end("z", to: "c", isComplete: false)
        if let again { #expect(try await again.value == "a") }
        // Somebody else's word changes nothing.
        broker.end("z", to: "b", isComplete: true)
    }

    /// Its request would get the next place, which nobody would free.
    @Test func nodeThatIsGoneGetsNoPlace() async throws {
        let broker = Self.broker()
        for blob in ["x", "y"] { #expect(try await Self.ask(broker, blob, "b") == "a") }
        let gone = Task { try await Self.ask(broker, "z", "c") }
        try await eventually { broker.waiting == 1 }
        broker.forget("c")
        broker.end("x", to: "b", isComplete: false)
        let error = await #expect(throws: HTTPError.self) { try await gone.value }
        try #require(error?.status == .serviceUnavailable)
        #expect(try await Self.ask(broker, "z", "d") == "a")
    }

    @Test func nodeWithABlobBecomesItsSource() async throws {
        let broker = Self.broker()
        #expect(try await Self.ask(broker, "x", "b") == "a")
        broker.end("x", to: "b", isComplete: true)
        #expect(try await Self.ask(broker, "y", "c") == "a")
        #expect(try await Self.ask(broker, "x", "c") == "b")
        #expect(try await broker.source(of: "x", in: "other", for: "b", avoiding: []) == nil)
    }
}
