import TestSupport
import Testing

@testable import ManagerTestSupport

/// People with different roles take random steps on stacks from files, pushes and templates, and a third of the releases fail.
///
/// `StepChooser` draws the steps, `StandInNode` runs the tasks, and `StepJudge` compares each result with `StackModel`.
/// After each step, `KeyJudge` checks that a task of the stack can use its own keys and no others.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StackHistoryTests {
    /// A history ends as soon as its mix is as intended.
    private static let steps = 100...400

    @Test(arguments: SeededRandom.seeds(usually: [1, 2]))
    func eachStepDoesWhatItsPlanSaysAndNothingElse(seed: UInt64) async throws {
        try await StackUsers.run(runsTasks: true) { users in
            var history = try await History(users, seed: seed)
            for count in 1...Self.steps.upperBound {
                try await history.takeStep()
                if count >= Self.steps.lowerBound, history.mix.isAsIntended { break }
            }
            print("seed \(seed): \(history.mix)")
            #expect(history.mix.isAsIntended, "the steps of seed \(seed) are too alike")
            #expect(history.keys.rounds >= Self.steps.lowerBound / 4, "too few steps have left a running task")
        }
    }
}
