import Model
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Which version a new task has while a staged update leaves the former one up.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct FormerVersionTests {
    @Test func aBlueGreenUpdateWithMoreReplicasDuringStandbyMovesRequestsAtOnce() throws {
        var web = try UpdatedService(.replicated(2), labels: [Label.updateStrategy.name: "blue-green"])
        try web.deploy("bb:2")
        try web.world.settle()
        try web.deploy("bb:3")
        try web.scale(to: 3)
        try web.until(
            "the new version", { $0.answering == ["bb:3", "bb:3", "bb:3"] },
            check: { #expect(Set($0.answering).count == 1) })
    }
}
