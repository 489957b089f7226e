import TestSupport
import Testing

@testable import ManagerTestSupport

/// People with different roles take random steps on stacks from files, pushes and templates, and a third of the releases fail.
///
/// `StepChooser` draws the steps, `StandInNode` runs the tasks, and `StepJudge` compares each result with `StackModel`.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StackHistoryTests {
    private static let steps = 200

    @Test(arguments: SeededRandom.seeds(usually: [1, 2, 3]))
    func eachStepDoesWhatItsPlanSaysAndNothingElse(seed: UInt64) async throws {
        try await StackUsers.run(runsTasks: true) { users in
            var history = try await History(users, seed: seed)
            for _ in 1...Self.steps { try await history.takeStep() }
            let mix = history.mix
            #expect((28...40).contains(mix.failedPercent) && mix.missing.isEmpty, "seed \(seed) has \(mix)")
        }
    }
}
