import Discovery
import HTTP
import Model
import Planning
import Platform
import Store
import TestSupport
import Testing

@testable import APIClient
@testable import Backups
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Releases
@testable import Stacks

/// The keys of a stack: their limits, and what restores, copies and removals do with them.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StackKeyTests {
    private static let path = ["cluster", "stacks", "shop", "keys"]
    private static let prefix = "/v1/kv/martlet/stacks/shop/"

    private static func compose(_ labels: String = "", replicas: Int = 0) -> String {
        """
        services:
          web:
            image: app:1
            restart: always
            deploy:
              replicas: \(replicas)
              update_config: {monitor: 1s}
              labels: {martlet.discovery: 'true', martlet.backup.exclude-keys: 'patroni/', \(labels)}
        """
    }

    /// The stack `shop` with a setting, an excluded key, and a lock of each behavior.
    private func withShop(_ body: (StackUsers, TaskRequests) async throws -> Void) async throws {
        try await StackUsers.run { users in
            let api = try TaskRequests(in: users.site.cluster)
            try await users.site.addToken("red")
            try await users.deploy("shop", Self.compose())
            let (releasing, deleting) = (
                try await api.createSession(behavior: "release"), try await api.createSession()
            )
            for name in ["color", "patroni/initialize", "leader?acquire=\(releasing)", "member?acquire=\(deleting)"] {
                try await api.send(.put, Self.prefix + name, "old")
            }
            try await body(users, api)
        }
    }

    private func restoreKeys(_ users: StackUsers, as person: String? = nil, isPlan: Bool = false) async throws
        -> [Int]
    {
        let restore = try await users.engineWithBackups(as: person).fetch(
            KeyRestore.self, Self.path + ["restore"], query: isPlan ? [("plan", "1")] : [], method: .post)
        return [restore.written, restore.deleted]
    }

    private func clusterAPI(_ users: StackUsers) -> ClusterAPI {
        let cluster = users.site.cluster
        return ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { start }
    }

    @Test func restoreInPlaceLeavesLocksAndExcludedKeysAsTheyAre() async throws {
        try await withShop { users, api in
            try await users.backUp()
            for name in ["color", "added", "patroni/initialize", "leader"] {
                try await api.send(.put, Self.prefix + name, "new")
            }
            let before = api.keys(of: "shop")
            #expect(try await restoreKeys(users, isPlan: true) == [1, 1])
            #expect(api.keys(of: "shop") == before)
            #expect(try await restoreKeys(users) == [1, 1])
            #expect(api.keys(of: "shop") == ["color=old", "leader=new*", "member=old*", "patroni/initialize=new"])
        }
    }

    @Test func removedStackKeepsItsKeysFromOtherTeamsUntilTheyAreDeleted() async throws {
        try await withShop { users, api in
            let engine = users.site.engine()
            await #expect(throws: EngineError.self) { try await engine.call(.delete, Self.path) }
            try await users.remove("shop")
            try await KeptVariables(api: clusterAPI(users)).round()
            await #expect(throws: (any Error).self) {
                try await users.deploy("shop", Self.compose("team: red"), as: "red")
            }
            await #expect(throws: EngineError.self) { try await users.site.engine(as: "red").call(.delete, Self.path) }
            #expect(try await engine.fetch([String: Int].self, Self.path) == ["Keys": 4])
            try await engine.call(.delete, Self.path)
            #expect(api.keys(of: "shop").isEmpty && !users.snapshot.has(StackSettings.self, "shop"))
        }
    }

    @Test func removedStackComesBackWithoutLocksAndExcludedKeys() async throws {
        try await withShop { users, api in
            try await users.backUp()
            try await users.remove("shop")
            try await users.site.engine().call(.delete, Self.path)
            await #expect(throws: EngineError.self) { try await restoreKeys(users, as: "red") }
            #expect(try await restoreKeys(users) == [2, 0])
            #expect(users.snapshot.get(StackSettings.self, "shop")?.isBlank == false)
            _ = try await users.restore("shop")
            #expect(api.keys(of: "shop") == ["color=old", "leader=old"])
        }
    }

    @Test func recoveredClusterLacksExcludedKeys() async throws {
        try await withShop { users, api in
            try await StackKeys.removeExcluded(from: users.snapshot, through: api.proposer)
            #expect(api.keys(of: "shop") == ["color=old", "leader=old*", "member=old*"])
        }
    }

    @Test func drillGetsTheKeysOfTheBackupAndLosesThemAtItsEnd() async throws {
        try await withShop { users, api in
            let cluster = users.site.cluster
            try await users.backUp()
            try await api.send(.put, Self.prefix + "color", "new")
            var drill = Drill(id: "0123abcd", of: "shop", at: start)
            drill.phase = .restoring(since: start)
            drill.awaitsKeys = true
            try await cluster.write { [drill] in try $0.put(drill) }
            let verifier = BackupVerifier(
                storage: users.backups, store: cluster.store, proposer: cluster.proposer, clock: cluster.time)
            try await DrillKeys(
                store: cluster.store, proposer: cluster.proposer, clock: cluster.time, verifier: verifier
            )
            .restore(drillID: drill.id)
            #expect(api.keys(of: drill.copyName) == ["color=old", "leader=old"])
            #expect(users.snapshot.get(Drill.self, drill.id)?.awaitsKeys == nil)

            var transaction = Transaction(users.snapshot, at: start)
            let whileRunning = try DrillRemoval(in: &transaction).calls
            try DrillRules.cancel(drill.id, in: &transaction)
            let afterwards = try DrillRemoval(in: &transaction).calls
            #expect(whileRunning.isEmpty && afterwards == [.removeKeys(stack: drill.copyName)])
        }
    }

    @Test func previewWithDataGetsACopyOfTheKeysThatIsRemovedWithIt() async throws {
        try await withShop { users, api in
            var settings = StackSettings(of: "shop-x", at: start)
            settings.preview = .init(parent: "shop", branch: "x", expiresAt: start + .seconds(3_600))
            settings.preview?.hasData = true
            try await users.site.cluster.write { [settings] in try $0.put(settings) }
            var release = try #require(users.site.releases.last)
            release.stack = "shop-x"
            let copier = PreviewCopier(
                release: release, stack: try ReleaseCluster.spec(Self.compose()).stack, api: clusterAPI(users),
                clock: users.site.cluster.time, report: { _ in })
            try await copier.copyKeys(from: "shop")
            #expect(api.keys(of: "shop-x") == ["color=old", "leader=old"])
            try await users.site.engine().call(.delete, ["cluster", "stacks", "shop-x"])
            #expect(api.keys(of: "shop-x").isEmpty && api.keys(of: "shop").count == 4)
            #expect(!users.snapshot.has(StackSettings.self, "shop-x"))
        }
    }

    @Test func teamCannotCreateAServiceThatWouldGetTheKeysOfAnEarlierOne() async throws {
        try await withShop { users, api in
            try await users.add("carl", Role(.deployer))
            let policy = AccessPolicy(rules: [.init(kind: .service, access: .write)])
            try await users.site.cluster.change(AccessToken.self, "carl") { $0.policy = policy }
            let spec = ServiceSpec(name: "cache", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "app:1")))
            try StackKeyRules.check(spec, after: nil, in: AccessView(users.snapshot, tokenID: "carl"))
            try await api.send(.put, "/v1/kv/martlet/services/cache/a")
            let view = try AccessView(users.snapshot, tokenID: "carl")
            #expect(throws: Refusal.self) { try StackKeyRules.check(spec, after: nil, in: view) }
            try StackKeyRules.check(spec, after: spec, in: view)
        }
    }

    @Test func teamCannotTakeAFreeNameThatHasKeys() async throws {
        try await withShop { users, api in
            func take() throws {
                try StackKeyRules.checkExistingKeys(of: .stack("free"), in: AccessView(users.snapshot, tokenID: "red"))
            }
            try take()
            try await api.send(.put, "/v1/kv/martlet/stacks/free/password")
            #expect(throws: Refusal.self) { try take() }
        }
    }

    @Test func deployerUsesAndGrantsOnlyTheKeysOfItsStacks() async throws {
        try await withShop { users, _ in
            try await users.add("anna", Role(.deployer, stacks: ["shop", "blog"]))
            try await users.add("vera", Role(.viewer, stacks: ["shop"]))
            func prefixes(of person: String, _ key: String?) throws -> [String] {
                try AccessView(users.snapshot, tokenID: person).stackKeyRules(for: key).compactMap(\.prefix)
            }
            #expect(try prefixes(of: "anna", nil) == ["martlet/stacks/blog/", "martlet/stacks/shop/"])
            #expect(try prefixes(of: "anna", "martlet/stacks/shop2/a").isEmpty)
            #expect(try prefixes(of: "vera", nil).isEmpty)
            for key in ["martlet/stacks/shop/a", "martlet/stacks/free/a"] {
                #expect(try prefixes(of: "red", key).isEmpty)
            }
            let label = "martlet.discovery.keys.write: "
            for refused in ["'martlet/stacks/shop*'", "martlet/stacks/shop2/", "martlet/stacks/"] {
                await #expect(throws: (any Error).self) {
                    try await users.deploy("blog", Self.compose(label + refused), as: "anna")
                }
            }
            try await users.deploy("blog", Self.compose(label + "martlet/stacks/shop/"), as: "anna")
        }
    }

    @Test func onlyAnAdministratorRaisesALimit() async throws {
        try await StackUsers.run { users in
            try await users.add("anna", Role(.deployer, stacks: ["shop"]))
            try await users.deploy("shop", Self.compose("martlet.discovery.max-keys: '5'"), as: "anna")
            let raised = "martlet.discovery.max-size: 64m"
            for (labels, person) in [(raised, "anna"), ("martlet.discovery.max-keys: many", nil)] as [(String, String?)]
            {
                await #expect(throws: (any Error).self) {
                    try await users.deploy("shop", Self.compose(labels), as: person)
                }
            }
            try await users.deploy("shop", Self.compose(raised))
            try await users.deploy("shop", Self.compose(raised + ", note: a"), as: "anna")
            #expect(DiscoveryLimits(labels: try users.spec("shop_web").labels)[.size] == 64 << 20)
        }
    }

    @Test func fullStackIsRefusedWithAdviceAndCanStillLockOverwriteAndDelete() async throws {
        try await StackUsers.run(runsTasks: true) { users in
            let api = try TaskRequests(in: users.site.cluster)
            let labels = ["keys: '2'", "size: 1k", "sessions: '1'"].map { "martlet.discovery.max-" + $0 }
            try await users.deploy("shop", Self.compose(labels.joined(separator: ", "), replicas: 1))
            let task = try #require(api.task(of: "shop"))
            func put(_ name: String, bytes: Int = 1) async throws -> TaskRequests.Reply {
                try await api.send(.put, Self.prefix + name, String(repeating: "x", count: bytes), as: task)
            }
            #expect(try await put("a", bytes: 1_024).text.contains("martlet.discovery.max-size=2048"))
            for name in ["a", "b", "a"] { #expect(try await put(name).status == 200) }
            let refusal = try await put("c")
            #expect(
                refusal.status == 413 && refusal.text.contains("martlet.discovery.max-keys=4 on the service shop_web"))
            let transaction = #"[{"KV":{"Verb":"set","Key":"martlet/stacks/shop/c"}}]"#
            #expect(try await api.send(.put, "/v1/txn", transaction, as: task).status == 413)

            let session = try await api.createSession(as: task)
            let second = try await api.send(.put, "/v1/session/create", as: task)
            #expect(second.status == 429 && second.text.contains("martlet.discovery.max-sessions=2"))
            #expect(try await put("leader?acquire=\(session)").text == "true")
            #expect(try await put("other?acquire=\(session)").status == 413)
            #expect(try await api.send(.put, "/v1/session/renew/\(session)", as: task).status == 200)
            for name in ["a", "b"] { try await api.send(.delete, Self.prefix + name, as: task) }
            #expect(try await put("c").status == 200)
            #expect(users.snapshot.keyCount(of: .stack("shop")) == 2)
        }
    }
}
