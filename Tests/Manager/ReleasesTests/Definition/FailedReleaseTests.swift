import Compose
import ControlAPI
import HTTP
import Model
import Platform
import Store
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

/// Edits and rollbacks after a release has failed. No planner runs, so a service with a replica fails by the time limit.
@Suite(.timeLimit(.minutes(15))) struct FailedReleaseTests {
    private static let first = ["web: {image: 'web:1', deploy: {replicas: 0}}"]
    private static let second = [
        "web: {image: 'web:2', volumes: ['uploads:/uploads'], deploy: {replicas: 0}}",
        "db: {image: 'db:1', deploy: {replicas: 0}}", "worker: {image: 'bad:1'}",
    ]

    /// `web` waits for a migration that completes at once, or never.
    private static func migration(_ version: Int, completes: Bool = true) -> [String] {
        [
            "migrate: {image: 'web:\(version)', deploy: {replicas: \(completes ? 0 : 1)}}",
            "web: {image: 'web:\(version)', deploy: {replicas: 0}, \(awaitsMigration)}",
        ]
    }

    private static let awaitsMigration = "depends_on: {migrate: {condition: service_completed_successfully}}"

    @Test(arguments: [true, false]) func editChangesOnlyWhatItNames(hasWorked: Bool) async throws {
        try await Shop.run { shop in
            if hasWorked { try await shop.deploy(Self.first) }
            try await shop.deploy(Self.second)
            let failed = try #require(shop.releases.last).number
            for service in ["db", "web"] {
                let before = shop.specs
                let plan = try await shop.edit { try $0.set(["environment", "A"], of: service, to: "1") }
                #expect(plan.notes.first?.hasPrefix("shop is half deployed, because release \(failed)") == true)
                #expect(try shop.differences(from: before) == ["shop_\(service) ContainerSpec.Env"])
                #expect(shop.releases.last?.state == .done && shop.releases.last?.incomplete == failed)
            }
            #expect(shop.releases.rollbackTarget?.number == (hasWorked ? 1 : failed + 1))
            try await shop.deploy(Self.second.dropLast())
            #expect(shop.releases.unfinished.isEmpty && shop.specs["shop_worker"] == nil)
        }
    }

    @Test(arguments: [true, false]) func failedEditReturnsToTheStateBefore(hasWorked: Bool) async throws {
        try await Shop.run { shop in
            if hasWorked { try await shop.deploy(Self.first) }
            try await shop.deploy(Self.second)
            try await shop.users.update("shop_web") { $0.taskTemplate.containerSpec?.user = "repair" }
            let before = shop.specs
            try await shop.edit {
                $0.edit("services: {web: {user: other}, db: {deploy: {replicas: 1}}, more: {image: 'more:1'}}")
            }
            #expect(shop.releases.suffix(2).map(\.state) == [.failed, .done])
            #expect(try shop.differences(from: before).isEmpty)
            let edit = try #require(shop.releases.dropLast().last)
            #expect(edit.failure?.lines.first?.hasSuffix("its half-deployed state from before this release") == true)
            #expect(shop.releases.last?.reason == "rollback of \(edit.number)")
            #expect(try await shop.engine.settings(of: "shop").override?.isEmpty == true)
            try await shop.edit { try $0.set(["user"], of: "db", to: "1") }
            #expect(try shop.differences(from: before) == ["shop_db ContainerSpec.User"])
        }
    }

    @Test func commandOfTheNoteEndsTheHalfDeployedStateAfterEdits() async throws {
        try await Shop.run { shop in
            try await shop.deploy(Self.first)
            try await shop.deploy(Self.second)
            for user in ["a", "b"] { try await shop.edit { try $0.set(["user"], of: "web", to: user) } }
            #expect(shop.releases.halfDeployedNote?.hasSuffix("'clusterctl stack rollback shop --to 1'") == true)
            try await shop.users.rollBack("shop", to: 1)
            #expect(shop.releases.halfDeployedNote == nil)
        }
    }

    @Test func stackWhoseFailedReleaseHasDoubledARouteIsEditedAndRestored() async throws {
        let (route, idle) = ("labels: {martlet.route: 'shop.test:80'}", "deploy: {replicas: 0}")
        try await Shop.run { shop in
            try await shop.deploy(["web: {image: 'web:1', \(idle), \(route)}"])
            // The migration keeps `web` from giving up its route.
            try await shop.deploy(Self.migration(2, completes: false) + ["front: {image: 'web:2', \(idle), \(route)}"])
            let routed = { shop.specs.filter { $0.value.labels?["martlet.route"] != nil }.keys.sorted() }
            try #require(routed() == ["shop_front", "shop_web"])
            try await shop.edit { try $0.set(["user"], of: "web", to: "a") }
            try await shop.users.backUp()
            try await shop.users.remove("shop")
            _ = try await shop.users.restore("shop")
            #expect(routed() == ["shop_front", "shop_web"])
        }
    }

    @Test func editNeitherRunsAFailedMigrationNorCreatesWhatWaitsForIt() async throws {
        try await Shop.run { shop in
            let waiting = "new: {image: 'web:2', \(Self.awaitsMigration)}"
            try await shop.deploy(Self.migration(1))
            try await shop.deploy(Self.migration(2, completes: false) + [waiting])
            let before = shop.specs
            let plan = try await shop.edit { $0.edit("services: {web: {user: a}, migrate: {user: a}}") }
            #expect(try shop.differences(from: before) == ["shop_web ContainerSpec.User"])
            #expect(plan.release.stack.omissions.map(\.change).contains { $0.hasPrefix("the change of shop_migrate") })
            await #expect(throws: Failure.self) {
                try await shop.engine.servicesToRestart(in: "shop", named: ["migrate"])
            }
            #expect(try await shop.engine.servicesToRestart(in: "shop", named: []).map(\.name) == ["shop_web"])
        }
    }

    @Test(arguments: [true, false]) func variableOfAFailedMigrationIsWithheldUntilADeployment(hasWorked: Bool)
        async throws
    {
        func file(replicas: Int) -> [String] {
            [
                "migrate: {image: 'web:1', restart: 'no', command: ['${CMD:-false}'], deploy: {replicas: \(replicas)}}",
                "other: {image: 'web:1', user: '${WHO:-a}', deploy: {replicas: 0}}",
                "web: {image: 'web:1', deploy: {replicas: 0}, \(Self.awaitsMigration)}",
            ]
        }
        try await Shop.run { shop in
            if hasWorked { try await shop.deploy(file(replicas: 0)) }
            try await shop.deploy(file(replicas: 1))
            for (name, value) in [("CMD", "true"), ("WHO", "b")] {
                try await shop.users.store(name, value)
                try await shop.send(
                    try await shop.engine.edit(of: "shop", reason: "env") { $0.appliesVariables = true })
                #expect(try await shop.users.shopSettings.variableStatuses?["CMD"] == .withheld)
            }
            #expect(try await shop.users.shopSettings.variableStatuses?["WHO"] == .applied)
            try await shop.deploy(file(replicas: 0))
            #expect(try await shop.users.shopSettings.variableStatuses == ["CMD": .applied, "WHO": .applied])
        }
    }

    /// The steps between the rollback and the edit that applies the stored variables.
    enum Interlude: CaseIterable { case nothing, restart, restore }

    @Test(arguments: [true, false], Interlude.allCases)
    func storedVariableDoesNotBringBackAMigrationThatWasRolledBack(hasWorked: Bool, interlude: Interlude) async throws {
        func file(replicas: Int) -> [String] {
            [
                "migrate: {image: 'web:1', restart: 'no', command: ['${CMD:-good}'], deploy: {replicas: \(replicas)}}",
                "web: {image: 'web:1', deploy: {replicas: 0}, \(Self.awaitsMigration)}",
            ]
        }
        try await Shop.run { shop in
            try await shop.deploy(file(replicas: 0))
            try await shop.users.store("CMD", "bad")
            try await shop.deploy(file(replicas: hasWorked ? 0 : 1))
            try await shop.users.rollBack("shop", to: 1)
            switch interlude {
            case .nothing: break
            case .restart: try await shop.users.update("shop_migrate") { $0.taskTemplate.forceUpdate = 9 }
            case .restore:
                try await shop.users.backUp()
                try await shop.users.remove("shop")
                _ = try await shop.users.restore("shop")
            }
            let before = shop.specs
            // A pushed stack gets its variables by a release that is no edit.
            for isEdit in [false, true] {
                var draft = try await shop.engine.edit(of: "shop", reason: "env") { $0.appliesVariables = true }
                draft.isEdit = isEdit
                #expect(try await shop.send(draft).release.spared == ["shop_migrate"])
                #expect(try shop.differences(from: before).isEmpty)
                #expect(try await shop.users.shopSettings.variableStatuses?["CMD"] == .withheld)
            }
            await #expect(throws: Failure.self) {
                try await shop.engine.checkOneTimeServices(in: "shop", getting: ["shop_migrate": "sha256:new"])
            }
            try await shop.deploy(file(replicas: 0))
            #expect(try shop.differences(from: before).contains { $0.hasPrefix("shop_migrate ") })
        }
    }

    @Test func upgradeDoesNotBringBackTheBuildOfAMigrationThatWasRolledBack() async throws {
        try await StackUsers.run(runsTasks: true) { users in
            for version in [1, 2] {
                let source = HistorySource(migration: Program(version: version))
                try await users.deploy(
                    "shop", source.compose(of: "shop", by: .files), build: .init(digest: source.migration.digest))
            }
            try await users.rollBack("shop", to: 1)
            let engine = users.site.engine()
            try await engine.checkOneTimeServices(in: "shop", getting: ["shop_migrate": Program(version: 3).digest])
            await #expect(throws: Failure.self) {
                try await engine.checkOneTimeServices(in: "shop", getting: ["shop_migrate": Program(version: 2).digest])
            }
        }
    }

    @Test func adviceDuringAReleaseNamesARollbackOnlyIfThereIsATarget() {
        var releases = [1, 2].map { StackRelease(stack: "shop", number: $0, reason: "deploy", at: .zero) }
        #expect([releases[0]].waitAdvice.contains("'clusterctl stack rm shop'"))
        releases[0].state = .done
        #expect(releases.waitAdvice.contains("'clusterctl stack rollback shop'"))
    }

    @Test func failedReleaseKnowsTheSourcesOfAServiceThatItHasNotCreated() async throws {
        try await Shop.run { shop in
            let lines =
                ["x-martlet: {timeout: 100ms}", "services:"] + Self.migration(1, completes: false).map { "  " + $0 }
            let text = ComposeText(
                compose: lines.joined(separator: "\n"), settings: try await shop.engine.settings(of: "shop"))
            var release = try text.definition(of: "shop").release(prunes: true)
            let index = try #require(release.stack.services.firstIndex { $0.key == "web" })
            release.stack.services[index].spec.labels?[Label.sources.name] = "1.2"
            try await shop.send(release)
            let basis = try #require(try await shop.engine.basis(of: "shop"))
            #expect(shop.specs["shop_web"] == nil && basis.unfinishedBuild(for: "shop_web")?.sources == "1.2")
            #expect(basis.unfinishedBuild(for: "shop_migrate") == nil)
        }
    }

    @Test func restartRunsAServiceThatIsNeverRestartedOnlyIfItIsNamed() async throws {
        try await Shop.run { shop in
            try await shop.deploy(Self.first + ["migrate: {image: 'web:1', restart: 'no', deploy: {replicas: 0}}"])
            func restarted(_ named: String...) async throws -> [String] {
                try await shop.engine.servicesToRestart(in: "shop", named: named).compactMap(\.name)
            }
            #expect(try await restarted() == ["shop_web"])
            #expect(try await restarted("migrate") == ["shop_migrate"])
            try await shop.users.update("shop_web") { $0.isStopped = true }
            #expect(try await restarted("web").isEmpty)
            #expect(shop.specs["shop_web"]?.restartObstacle == "it is stopped. Run 'clusterctl stack start shop web'")
        }
    }

    @Test(arguments: 1...4) func rollbackRestoresAMigrationWithoutRunningIt(proposalsOfFirstLeader: Int) async throws {
        try await Shop.run { shop in
            try await shop.deploy(Self.migration(1))
            try await shop.deploy(Self.migration(2, completes: false))
            try await shop.engine.call(.post, ["cluster", "stacks", "shop", "rollback"])
            try await shop.users.site.lead(for: proposalsOfFirstLeader, appliesLast: true)
            try await shop.users.site.lead()
            let restored = try #require(shop.users.site.services["shop_migrate"])
            #expect(shop.releases.last?.state == .done && restored.spec.pinnedImage.tag == "1")
            #expect(restored.isRestored == true && restored.spec.taskTemplate.forceUpdate == 1)
            try await shop.deploy(Self.migration(2))
            let again = try #require(shop.users.site.services["shop_migrate"])
            #expect(again.isRestored == nil && again.spec.pinnedImage.tag == "2")
        }
    }

    @Test func deploymentKeepsAWithdrawnBuildFromAMigrationThatAnOlderRollbackHasSpared() async throws {
        let cluster = try await ReleaseCluster()
        let file = { (variable: Int) in
            "services: {migrate: {image: 'web:1', environment: [V=\(variable)], restart: 'no', deploy: {replicas: 0}}}"
        }
        for digest in ["1", "2"] { try await cluster.deploy(file(1), digest: digest) }
        let basis = try #require(try await cluster.engine().basis(of: "shop"))
        let withdrawn = try #require(basis.spec.images["shop_migrate"]?.name)
        var first = try cluster.cluster.snapshot.spec(of: cluster.releases[0])
        first.spared = ["shop_migrate"]
        var rollback = StackRelease(stack: "shop", number: 3, reason: "rollback to 1", at: .zero)
        rollback.origin = 1
        rollback.state = .done
        var next = try ReleaseCluster.spec(file(2))
        next.images["shop_migrate"] = .init(name: withdrawn, former: withdrawn)
        next.avoidWithdrawnImages(
            since: try #require(StackBasis(cluster.releases + [rollback]) { _ in first }),
            present: Array(cluster.services.values))
        #expect(next.images["shop_migrate"]?.digest?.last == "1" && next.spared.isEmpty)
    }

    @Test func editWithoutEffectStillRefusesAConcurrentOne() async throws {
        try await Shop.run { shop in
            try await shop.deploy(Self.first)
            let late = try await shop.engine.edit(of: "shop", reason: "edit") { $0.override?.edit("# second\n") }
            try await shop.edit { $0.edit("# first\n") }
            let error = await #expect(throws: EngineError.self) { try await shop.send(late) }
            #expect(error?.status == 412)
        }
    }

    @Test(arguments: [true, false]) func deploymentHasTheOverrideOfAnEditOnlyOnceThatHasWorked(works: Bool) async throws
    {
        try await Shop.run { shop in
            try await shop.deploy(Self.first)
            let edit = try await shop.engine.edit(of: "shop", reason: "edit") {
                $0.override?.edit("services: {web: {user: other, deploy: {replicas: \(works ? 0 : 1)}}}")
            }
            try await shop.send(edit, rollsOut: false)
            #expect(try await shop.engine.settings(of: "shop").override?.isEmpty == true)
            let error = await #expect(throws: EngineError.self) { try await shop.deploy(Self.first) }
            #expect(error?.status == 412)
            try await shop.users.site.lead()
            try await shop.deploy(Self.first)
            #expect(shop.specs["shop_web"]?.taskTemplate.containerSpec?.user == (works ? "other" : nil))
        }
    }

    @Test func editDoesNotNameAServiceWhoseRecordsHaveChanged() async throws {
        try await Shop.run { shop in
            try await shop.deploy(Self.second.dropLast())
            try await shop.users.update("shop_web") { spec in
                spec.labels?[Label.sources.name] = "1.2"
                spec.isStopped = true
            }
            let before = shop.specs
            var edit = try await shop.engine.edit(of: "shop", reason: "edit") {
                try $0.override?.set(["user"], of: "db", to: "1")
            }
            edit.stack.keepRecords(of: Array(before.values))
            #expect(try await shop.send(edit).release.spared == ["shop_web"])
            #expect(try shop.differences(from: before) == ["shop_db ContainerSpec.User"])
        }
    }

    @Test func buildIsWithdrawnFromItsRollbackUntilTheNextBuild() {
        var releases: [StackRelease] = []
        for (origin, digest, isWithdrawn) in [
            (1, "1", false), (2, "2", false), (1, "1", true), (4, "", true), (5, "3", false),
        ] {
            var release = StackRelease(stack: "shop", number: releases.count + 1, reason: "", at: .zero)
            release.origin = origin
            release.state = .done
            release.builtImages = digest.isEmpty ? [] : ["app:1@sha256:" + String(repeating: digest, count: 64)]
            releases.append(release)
            #expect(
                releases.hasWithdrawnBuild(of: PinnedImage("app:1").familiarName) == isWithdrawn, "\(releases.count)")
        }
    }

    @Test func rollbackThatHasFailedIsRepeatedWithTheSameTarget() {
        let releases = [(1, StackRelease.State.done), (2, .done), (1, .failed)].enumerated().map { index, entry in
            var release = StackRelease(stack: "shop", number: index + 1, reason: "", at: .zero)
            release.origin = entry.0
            release.state = entry.1
            return release
        }
        #expect(releases.rollbackTarget?.number == 1 && releases.inForce?.number == 2)
    }

    @Test func planSetsBackNeitherPlatformsNorWhatAFailedReleaseHasWritten() async throws {
        try await Shop.run { shop in
            try await shop.deploy(Self.first)
            try await shop.deploy(Self.second)
            try await shop.users.update("shop_web") { spec in
                spec.taskTemplate.placement = try? JSON.decode(
                    Placement.self, from: Array(#"{"Platforms":[{"Architecture":"amd64","OS":"linux"}]}"#.utf8))
                spec.taskTemplate.containerSpec?.user = "hand"
            }
            #expect(try await shop.deploy(Self.first).setBack == ["shop_web ContainerSpec.User: hand -> none"])
        }
    }
}

/// The stack `shop`, whose releases may fail.
private struct Shop {
    let users: StackUsers

    var engine: EngineClient { users.site.engine() }
    var releases: [StackRelease] { users.site.releases }
    var specs: [String: ServiceSpec] { users.site.services.mapValues(\.spec) }

    static func run(_ body: (Shop) async throws -> Void) async throws {
        try await StackUsers.run { try await body(Shop(users: $0)) }
    }

    @discardableResult
    func deploy(_ services: some Collection<String>) async throws -> Continuation {
        let lines =
            ["x-martlet: {timeout: 100ms, failure_action: pause}", "volumes: {uploads: {}}", "services:"]
            + services.map { "  " + $0 }
        let settings = try await engine.settings(of: "shop")
        let text = ComposeText(
            compose: lines.joined(separator: "\n"), variables: settings.stack.variables.mapValues(\.value),
            settings: settings)
        return try await send(try text.definition(of: "shop").release(prunes: true))
    }

    @discardableResult
    func edit(_ change: (inout StackOverride) throws -> Void) async throws -> Continuation {
        let draft = try await engine.edit(of: "shop", reason: "edit") { settings in
            var override = try #require(settings.override)
            try change(&override)
            settings.override = override
        }
        return try await send(draft)
    }

    @discardableResult
    func send(_ draft: ReleaseSpec, rollsOut: Bool = true) async throws -> Continuation {
        let continuation = try await engine.continuation(of: draft)
        var release = continuation.release
        let changes = try StackChanges(release.stackToWrite, from: await StackState.load(engine))
        release.note(changes, built: []) { _ in false }
        try await engine.call(.post, EngineClient.releases(of: "shop"), json: release)
        if rollsOut { try await users.site.lead() }
        return continuation
    }

    /// The services that were created or removed, and the settings that differ.
    func differences(from before: [String: ServiceSpec]) throws -> [String] {
        let now = specs
        return try Set(before.keys).union(now.keys).sorted().flatMap { name -> [String] in
            guard let old = before[name], let new = now[name] else { return [name] }
            return try SpecDifference.list(old, new).map { "\(name) \($0.path)" }
        }
    }
}
