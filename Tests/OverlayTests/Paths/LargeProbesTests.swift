import Testing

@testable import Overlay

struct LargeProbesTests {
    private let used = (0..<3).map { OverlayPath(nodeID: "node\($0)", isEncrypted: false) }

    /// Plays rounds in which all paths answer but the narrow ones, and returns the number of probes.
    @discardableResult
    private func play(
        _ rounds: Int, _ probes: inout LargeProbes, narrow: Set<OverlayPath> = [], broken: Set<OverlayPath> = []
    ) -> Int {
        var count = 0
        for _ in 0..<rounds {
            let sent = probes.round(of: used, broken: broken)
            for path in sent where !narrow.contains(path) { probes.note(answerOf: path) }
            count += sent.count
        }
        return count
    }

    @Test func healthyPathsGetALargeProbeInEveryFourthRound() {
        var probes = LargeProbes()
        let count = play(40, &probes)
        #expect(count == 30 && probes.losing.isEmpty)
    }

    @Test(arguments: 0..<4) func narrowPathIsFoundWithinTwelveRoundsAndHeals(after rounds: Int) {
        var probes = LargeProbes()
        play(rounds, &probes)
        play(12, &probes, narrow: [used[1]])
        #expect(probes.losing == [used[1]])
        play(2, &probes)
        #expect(probes.losing.isEmpty)
    }

    @Test func pathThatLosesSmallProbesTooIsLeftOut() {
        var probes = LargeProbes()
        play(12, &probes, narrow: [used[1]])
        play(1, &probes, narrow: [used[1]], broken: [used[1]])
        #expect(probes.losing.isEmpty)
    }
}
