import Testing

@testable import Dispatcher

/// scenarios.md, Updates and rollbacks, 5: a task leaves load balancing before it gets its stop signal.
@Suite struct DrainPauseTests {
    @Test func aTaskIsHeldUntilAllNodesHaveHeardOfItAndALittleLonger() {
        var drain = DrainPause()
        #expect(drain.update(["a"], revision: 5, at: .zero) { $0 <= 4 } == DrainPause.patience)
        #expect(drain.held == ["a"] && drain.isSpreading)
        // One that leaves later waits for its own revision.
        #expect(drain.update(["a", "b"], revision: 7, at: .milliseconds(100)) { $0 <= 6 } == DrainPause.length)
        #expect(drain.held == ["a", "b"] && drain.isSpreading)
        let end = .milliseconds(100) + DrainPause.length
        #expect(drain.update(["a", "b"], revision: 9, at: end) { $0 <= 8 } == DrainPause.length)
        #expect(drain.held == ["b"] && !drain.isSpreading)
        #expect(drain.update(["a", "b"], revision: 9, at: end + DrainPause.length) { _ in false } == nil)
        #expect(drain.held.isEmpty)
    }

    @Test func aNodeThatSaysNothingHoldsNobodyUpForLong() {
        var drain = DrainPause()
        #expect(drain.update(["a"], revision: 5, at: .zero) { _ in false } == DrainPause.patience)
        #expect(drain.update(["a"], revision: 6, at: .seconds(1)) { _ in false } == DrainPause.patience - .seconds(1))
        #expect(drain.held == ["a"])
        #expect(drain.update(["a"], revision: 6, at: DrainPause.patience) { _ in false } == nil)
        #expect(drain.held.isEmpty)
    }

    @Test func aTaskThatHasStoppedIsForgotten() {
        var drain = DrainPause()
        _ = drain.update(["a"], revision: 5, at: .zero) { _ in true }
        #expect(drain.update([], revision: 6, at: .zero) { _ in true } == nil)
        #expect(drain.held.isEmpty)
    }
}
