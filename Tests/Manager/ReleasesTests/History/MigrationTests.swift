import Model
import Testing

@testable import ManagerTestSupport

/// Short histories in which the real planners run a migration.
@Suite(.timeLimit(.minutes(10))) struct MigrationTests {
    private static func take(
        _ step: HistoryStep, by way: StackUsers.Way = .files, fails: Bool = false, _ users: StackUsers
    ) async throws {
        let (_, ending) = try await step.take(on: StackModel("shop", by: way), as: nil, users)
        if fails, case .releaseFailed = ending { return }
        try #require(!fails && ending == .done, "\(step): \(ending)")
    }

    @Test(arguments: StackUsers.Way.allCases)
    func releaseFailsIfOnlyItsMigrationChangesAndHangs(way: StackUsers.Way) async throws {
        try await StackUsers.run(runsTasks: true) { users in
            var source = HistorySource()
            try await Self.take(.deploy(source), by: way, users)
            source.migration = Program(version: 2, fate: .hangs)
            // The second deployment from files changes nothing, and finds the migration running.
            for _ in 1...2 { try await Self.take(.deploy(source), by: way, fails: true, users) }
        }
    }

    @Test func automaticRollbackSaysThatTheChangesOfAMigrationStay() async throws {
        try await StackUsers.run(runsTasks: true) { users in
            try await Self.take(.deploy(HistorySource()), by: .push, users)
            for migration in [1, 2] {
                let source = HistorySource(
                    migration: Program(version: migration), web: Program(version: 2, fate: .crashes))
                try await Self.take(.deploy(source), by: .push, fails: true, users)
                let failure = try #require(users.site.releases.dropLast().last?.failure)
                #expect(failure.contains("any changes by migrate stay") == (migration == 2))
            }
        }
    }

    @Test(arguments: [false, true])
    func restoreDoesNotRunAnOlderMigrationOnNewerData(isRolledBack: Bool) async throws {
        try await StackUsers.run(runsTasks: true) { users in
            let failing = HistorySource(migration: Program(version: 2), web: Program(version: 2, fate: .crashes))
            try await Self.take(.deploy(HistorySource()), users)
            try await Self.take(.deploy(failing), fails: true, users)
            let repair: HistoryStep = isRolledBack ? .rollBack(to: 1) : .repair(service: "web", Program(version: 3))
            try await Self.take(repair, users)
            try await users.backUp()
            try await Self.take(.restore, users)
            #expect(await users.node?.ledger.map(\.program.version) == [1, 2])
            #expect(users.site.services["shop_migrate"]?.isRestored == true)
            try await Self.take(.deploy(HistorySource(migration: Program(version: 3))), users)
            #expect(await users.node?.ledger.map(\.program.version) == [1, 2, 3])
        }
    }
}
