import Testing

@testable import Importers

struct JournalTests {
    @Test(arguments: [Journal.Phase.stopping, .copied, .started, .done, .leaving, .discarding, .copiedBack, .returning])
    func adviceOffersAnImportOnlyIfThePlanAcceptsIt(phase: Journal.Phase) throws {
        var inventory = try Inventory.sample()
        inventory.journals = [try #require(Planner.applications(in: inventory).first).journal]
        inventory.journals[0].phase = phase
        let plan = try #require(Planner.applications(in: inventory).first)
        let advice = inventory.journals[0].advice("import --from a")
        #expect(advice.contains("import --from a notes") == (plan.obstacles.isEmpty && phase != .done))
        #expect(advice.contains("import --from a --undo notes") == (phase != .done))
        #expect(advice.contains("Docker has the newest data") == [.stopping, .copied].contains(phase))
    }
}
