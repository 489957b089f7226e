import Compose
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import APIClient
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Stacks

@Suite(.timeLimit(.minutes(15))) struct ReleaseTests {
    /// A file whose services have no replicas, but for `broken`. Each has the version in a variable and a secret, and another port.
    private func file(_ version: Int, _ names: [String] = ["a", "b"], team: String = "red", more: String = "") -> String
    {
        let services = names.enumerated().map { index, name in
            """
              \(name):
                {image: "web:1", environment: [V=\(version)], secrets: [key], ports: ["\(8000 + (index + version) % names.count):80"],
                 deploy: {replicas: \(name == "broken" ? 1 : 0), labels: {team: \(team)}}}
            """
        }
        let rest = [
            "secrets: {key: {content: v\(version), labels: {team: \(team)}}}",
            "networks: {default: {labels: {team: \(team)}}}", more,
        ]
        return (["services:"] + services + rest).joined(separator: "\n")
    }

    private func refusal(_ body: () async throws -> Void) async -> String {
        do { try await body() } catch let error as EngineError { return "\(error.status) \(error.message)" } catch {
            return "\(error)"
        }
        return "accepted"
    }

    @Test(arguments: 1...25) func theLastReleaseDecidesWhereverLeadersAreLost(seed: UInt64) async throws {
        let (cluster, names) = (try await ReleaseCluster(), ["a", "b", "c", "d"])
        var (random, last) = (Seeded(seed), [String]())
        for version in 1...4 {
            last = Array(names.shuffled(using: &random).prefix(Int.random(in: 2...4, using: &random)))
            try await cluster.send(file(version, last))
            for _ in 0..<Int.random(in: 0...3, using: &random) {
                try await cluster.lead(
                    for: Int.random(in: 1...4, using: &random), appliesLast: Bool.random(using: &random))
            }
        }
        try await cluster.lead()
        #expect(cluster.versions == Dictionary(uniqueKeysWithValues: last.map { ($0, "V=4") }))
        #expect(cluster.services.values.allSatisfy { $0.spec.endpointSpec?.ports?.count == 1 })
        #expect(
            cluster.releases.last?.state == .done
                && cluster.releases.allSatisfy { [.done, .replaced].contains($0.state) }, "\(cluster.releases)")
    }

    @Test(arguments: [
        ("mode: replicated-job", true), ("restart_policy: {condition: none}", true), ("mode: replicated", false),
    ])
    func dataIsSavedBeforeAnotherCommandOnlyIfItRunsOnce(setting: String, saves: Bool) async throws {
        let cluster = try await ReleaseCluster()
        let file = { (word: String) in "services: {a: {image: 'web:1', command: [\(word)], deploy: {\(setting)}}}" }
        try await cluster.deploy(file("first"))
        var spec = try ReleaseCluster.spec(file("second"))
        spec.images["shop_a"] = .init(name: "web:1", former: "web:1")
        try await cluster.engine().call(.post, EngineClient.releases(of: "shop"), json: spec)
        #expect(cluster.releases.map { $0.data != nil } == [false, saves])
    }

    @Test func anUnchangedStackGetsNoNewRelease() async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(file(1))
        try await cluster.deploy("# a comment\n" + file(1))
        #expect(cluster.states == ["1 done"])
    }

    @Test func aRollbackRestoresImagesAndSecretsAndRemovesOnlyLaterServices() async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(file(1), digest: "1")
        let first = try #require(cluster.services["shop_a"]?.spec.taskTemplate.containerSpec)
        for version in 2...3 { try await cluster.deploy(file(version, ["a", "c"]), digest: "2") }
        #expect(cluster.services["shop_a"]?.spec.pinnedImage.digest?.last == "2")
        let own = ServiceSpec(
            name: "shop_own", labels: [StackLabel.name: "shop"],
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "web:1")))
        try await cluster.engine().call(.post, ["services", "create"], json: own)
        try await cluster.engine().call(.post, ["cluster", "stacks", "shop", "rollback"], query: [("to", "1")])
        try await cluster.lead()
        #expect(cluster.versions == ["a": "V=1", "b": "V=1", "own": ""])
        #expect(cluster.services["shop_a"]?.spec.taskTemplate.containerSpec == first && first.image.last == "1")
        #expect(cluster.releases.last?.origin == 1 && cluster.releases.rollbackTarget?.number == 3)
    }

    @Test func aRollbackSkipsReleasesWithTheSameSettings() async throws {
        let cluster = try await ReleaseCluster()
        for version in 1...2 { try await cluster.deploy(file(version)) }
        try await cluster.remove("shop_b")
        try await cluster.deploy(file(2))
        #expect(cluster.states == ["1 done", "2 done", "3 done"] && cluster.releases.rollbackTarget?.number == 1)
    }

    @Test(arguments: ["", "failure_action: rollback", "failure_action: pause"])
    func aFailedReleaseIsRolledBackUnlessTheFilePauses(setting: String) async throws {
        let rollsBack = setting != "failure_action: pause"
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(file(1))
        try await cluster.deploy(
            file(2, ["a", "b", "broken"], more: "x-martlet: {\(setting)}"))
        #expect(cluster.states == ["1 done", "2 failed"] + (rollsBack ? ["3 done"] : []))
        #expect(cluster.releases[1].failure?.hasPrefix("broken is not running after") == true)
        #expect(
            cluster.versions == (rollsBack ? ["a": "V=1", "b": "V=1"] : ["a": "V=2", "b": "V=2", "broken": "V=2"]))
        let again = await refusal { try await cluster.engine().call(.post, ["cluster", "stacks", "shop", "rollback"]) }
        #expect(again.contains(rollsBack ? "has already returned to release 1" : "accepted"), "\(again)")
    }

    @Test func tenReleasesAndTheLastWorkingOneKeepTheirSecrets() async throws {
        let cluster = try await ReleaseCluster()
        for version in 1...12 {
            try await cluster.deploy(
                file(version, version == 1 ? ["a"] : ["broken"], more: "x-martlet: {failure_action: pause}"))
        }
        #expect(cluster.releases.map(\.number) == [1] + Array(3...12))
        try await cluster.deploy(file(13))
        let snapshot = cluster.cluster.snapshot
        #expect(Set(snapshot.all(Secret.self).map(\.spec.name)) == Set(cluster.releases.flatMap(\.files)))
        #expect(snapshot.count(ReleaseContent.self) == 11)
        #expect(
            try cluster.releases.allSatisfy { try snapshot.spec(of: $0).stack.files.allSatisfy { $0.spec.data == nil } }
        )
    }

    @Test func removingAServiceEndsTheReleaseAndRemovingTheLastEndsTheStack() async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(file(1))
        try await cluster.send(file(2, more: "x-martlet: {failure_action: rollback}"))
        try await cluster.remove("shop_a")
        try await cluster.lead()
        #expect(cluster.states == ["1 done", "2 failed"] && cluster.versions == ["b": "V=1"])
        try await cluster.remove("shop_b")
        #expect(cluster.releases.isEmpty && cluster.cluster.snapshot.count(ReleaseContent.self) == 0)
    }

    @Test func aReleaseHasOnlyThePresentRightsOfItsAuthor() async throws {
        let cluster = try await ReleaseCluster()
        for team in ["red", "blue"] { try await cluster.addToken(team) }
        #expect(await refusal { try await cluster.send(file(1), as: "blue") }.hasPrefix("403"))
        try await cluster.deploy(file(1), as: "red")
        #expect(await refusal { try await cluster.send(file(2, ["c"], team: "blue"), as: "blue") }.hasPrefix("403"))
        #expect(await refusal { _ = try await cluster.engine(as: "blue").settings(of: "shop") }.hasPrefix("403"))
        #expect(try await cluster.engine(as: "blue").releases(of: "shop").isEmpty)
        let reaching = file(2).replacing("secrets: [key]", with: "volumes: ['/etc:/host']")
        #expect(await refusal { try await cluster.send(reaching, as: "red") }.contains("lacks admin"))
        try await cluster.send(file(2, more: "x-martlet: {failure_action: pause}"), as: "red")
        try await cluster.cluster.write { $0.delete(AccessToken.self, "red") }
        try await cluster.lead()
        #expect(cluster.states == ["1 done", "2 failed"] && cluster.versions == ["a": "V=1", "b": "V=1"])
    }

    @Test func variablesOfAStackThatReachesItsNodeNeedAdmin() async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.addToken("red")
        func set(_ value: String) async -> String {
            await refusal {
                try await cluster.engine(as: "red").editSettings(of: "shop") {
                    ($0.labels, $0.variables["DATA"]) = (["team": "red"], .init(value, isSecret: false))
                }
            }
        }
        try await cluster.deploy(file(1))
        #expect(await set("/srv") == "accepted")
        try await cluster.deploy(file(2).replacing("secrets: [key]", with: "volumes: ['/srv:/data']"))
        #expect(await set("/etc").contains("lacks admin"))
    }

    @Test(arguments: ["release", "variable", "removal", "nothing"]) func aReleaseFromGitIsRefusedIfItsBasisHasChanged(
        change: String
    ) async throws {
        let cluster = try await ReleaseCluster()
        let engine = cluster.engine()
        try await cluster.deploy(file(1))
        var spec = try ReleaseCluster.spec(file(3))
        spec.basis = .init(try await engine.settings(of: "shop").stack, newest: cluster.releases.last)
        if change == "release" { try await cluster.deploy(file(2)) }
        if change == "variable" {
            try await engine.editSettings(of: "shop") { $0.variables["A"] = .init("1", isSecret: false) }
        }
        if change == "removal" { try await engine.call(.delete, ["cluster", "stacks", "shop"]) }
        let answer = await refusal { try await engine.call(.post, EngineClient.releases(of: "shop"), json: spec) }
        #expect(answer.hasPrefix(change == "nothing" ? "accepted" : "412"))
    }

    @Test func settingsHideTheCredentialsOfAnUpstreamAndNoStackBecomesAPreview() async throws {
        let cluster = try await ReleaseCluster()
        let engine = cluster.engine()
        try await cluster.deploy(file(1))
        let preview = StackSettings.Preview(parent: "other", branch: "x", expiresAt: start)
        #expect(
            await refusal { try await engine.editSettings(of: "shop") { $0.preview = preview } }.contains(
                "not a preview"))
        var upstream = StackSettings.Upstream(
            url: "https://git:word@git.example/a@b", intervalSeconds: 60, token: "mt-1")
        try await engine.editSettings(of: "shop") { $0.upstream = upstream }
        try await engine.editSettings(of: "shop") { $0.branch = "live" }
        let shown = try await engine.settings(of: "shop").stack.upstream
        #expect(shown?.url == "https://git.example/a@b" && shown?.token == nil)
        upstream.webhookSecret = try #require(shown?.webhookSecret) as String
        #expect(cluster.cluster.snapshot.get(StackSettings.self, "shop")?.upstream == upstream)
        #expect(
            await refusal { try await engine.editSettings(of: "shop") { $0.upstream?.url = "https://thief.example/" } }
                .contains("needs a token"))
    }

    @Test func damagedReleasesAreStoredOrRefused() async throws {
        let cluster = try await ReleaseCluster()
        let body = try JSON.encode(
            try ReleaseCluster.spec(file(1).replacing("\"8000:80\"", with: "\"8100-8105:80\"")))
        var mutator = Mutator(
            [body], spice: ["null", "-1", "4294967295", "[]", "\"\""].map { Array($0.utf8) }, seed: 32)
        var refused = 0
        for _ in 0..<300 {
            do {
                _ = try await cluster.engine().open(
                    .post, EngineClient.releases(of: "shop"), body: HTTPBody(mutator.next()))
            } catch let error as EngineError {
                #expect([400, 403, 404, 501].contains(error.status), "\(error.status) \(error)")
                refused += 1
            }
        }
        #expect(refused > 100)
        // The undamaged release is stored.
        let fresh = try await ReleaseCluster()
        _ = try await fresh.engine().open(.post, EngineClient.releases(of: "shop"), body: HTTPBody(body))
    }
}
