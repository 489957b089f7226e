import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct AnonymousConfirmationsTests {
    @Test(arguments: [true, false]) func waitNamesTheWorkersThatHaveNotConfirmed(confirmsLate: Bool) async throws {
        let cluster = try await TestCluster()
        for id in ["quick", "slow"] { try await cluster.addNode(id) }
        try await cluster.addNode("down", state: .down)
        let (confirmations, clock, snapshot) = (AnonymousConfirmations(), HandClock(), cluster.snapshot)
        let policy = AccessPolicy(rules: [])
        confirmations.record(AnonymousConfirmations.digest(of: policy), of: "quick")
        confirmations.record(AnonymousConfirmations.digest(of: nil), of: "slow")
        let names = Task { try await confirmations.wait(for: policy, in: snapshot, clock: clock) }
        try await eventually { clock.sleeping == 1 }
        if confirmsLate { confirmations.record(AnonymousConfirmations.digest(of: policy), of: "slow") }
        clock.advance(by: confirmsLate ? AnonymousConfirmations.Limits.poll : AnonymousConfirmations.Limits.wait)
        #expect(try await names.value == (confirmsLate ? ["down"] : ["down", "slow"]))
    }
}
