import Model
import Synchronization
import TestSupport
import Testing

@testable import Registry

@Suite(.timeLimit(.minutes(15))) struct KeptCopiesTests {
    private static func image(_ name: String) -> ServiceImage { ServiceImage(digest: name, name: name) }

    /// Each copy lasts until the test ends it.
    private final class Copies: Sendable {
        private struct State {
            var begun: [String] = []
            var cancelled: [String] = []
            var finished: Set<String> = []
        }

        private let state = Mutex(State())

        var begun: [String] { state.withLock { $0.begun } }
        var cancelled: [String] { state.withLock { $0.cancelled } }

        func finish(_ name: String) { state.withLock { _ = $0.finished.insert(name) } }

        func run(_ image: ServiceImage) async {
            state.withLock { $0.begun.append(image.name) }
            do { try await eventually { state.withLock { $0.finished.contains(image.name) } } } catch {
                state.withLock { $0.cancelled.append(image.name) }
            }
        }
    }

    @Test func aCopyGoesOnThroughChangesOfTheList() async throws {
        let work = Copies()
        let copies = KeptCopies { await work.run($0) }
        copies.replace(by: [Self.image("a"), Self.image("b")])
        try await eventually { work.begun == ["a"] }
        for others in [["c"], ["c", "d"], ["d"]] { copies.replace(by: (["a"] + others).map(Self.image)) }
        work.finish("a")
        try await eventually { work.begun == ["a", "d"] }
        #expect(work.cancelled.isEmpty)
        copies.replace(by: [Self.image("e")])
        try await eventually { work.begun == ["a", "d", "e"] }
        #expect(work.cancelled == ["d"], "nobody wants it any more")
        work.finish("e")
        // A later list begins anew.
        try await eventually {
            copies.replace(by: [Self.image("a")])
            return work.begun.last == "a"
        }
    }
}
