import Model
import Platform
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// How long the former tasks stay after a blue-green update.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StandbyTests {
    @Test func aLeaderWhoseClockWasAheadDoesNotProlongTheStandby() throws {
        var web = try UpdatedService(.replicated(2), labels: [Label.updateStrategy.name: "blue-green"])
        try web.deploy("bb:2")
        try web.world.settle()
        let end = web.world.now + .seconds(86_400)
        try web.world.change(Service.self, "web") { $0.serving?.othersStopAt = end }
        try web.world.settle()
        #expect(web.tasks("bb:1").count == 2)
        web.world.elapsed += UpdateLabel.defaultKeep
        try web.world.settle()
        #expect(web.images == ["bb:2", "bb:2"])
    }
}
