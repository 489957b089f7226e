import Testing

@testable import Overlay

struct PathHealthTests {
    private static func paths(_ count: Int) -> [OverlayPath] {
        (0..<count).map { OverlayPath(nodeID: "node\($0)", isEncrypted: false) }.sorted()
    }

    private struct Prober {
        private var health = PathHealth()
        private var answered: Set<OverlayPath> = []
        var broken: Set<OverlayPath> { health.broken }

        /// Plays rounds in which all paths answer but the cut ones, and returns the probes of each.
        @discardableResult
        mutating func play(_ rounds: Int, _ used: [OverlayPath], cut: Set<OverlayPath> = []) -> [[OverlayPath]] {
            (0..<rounds).map { _ in
                let probes = health.round(of: used, answered: answered)
                answered = Set(probes).subtracting(cut)
                return probes
            }
        }
    }

    @Test(arguments: [2, 16, 64]) func cutPathIsBrokenWithinTenRoundsAndHealsWithOneAnswer(nodes: Int) {
        let used = Self.paths(nodes)
        for cut in used {
            var node = Prober()
            node.play(3, used)
            node.play(10, used, cut: [cut])
            #expect(node.broken == [cut])
            node.play(2, used)
            #expect(node.broken.isEmpty)
        }
    }

    @Test func fourLostProbesInARowBreakNothing() {
        var node = Prober()
        let used = Self.paths(3)
        for _ in 0..<5 {
            node.play(4, used, cut: Set(used))
            node.play(1, used)
            #expect(node.broken.isEmpty)
        }
    }

    @Test func rateIsBoundedAndEveryPathGetsItsTurn() {
        var node = Prober()
        let used = Self.paths(1_000)
        let rounds = node.play(63, used, cut: Set(used.prefix(100)))
        #expect(rounds.allSatisfy { $0.count <= 2 * PathHealth.Limits.probes })
        #expect(Set(rounds.joined()) == Set(used))
    }

    @Test func pathThatIsNoLongerUsedIsForgotten() {
        var node = Prober()
        let used = Self.paths(2)
        node.play(10, used, cut: [used[0]])
        node.play(1, [used[1]])
        #expect(node.broken.isEmpty)
    }
}
