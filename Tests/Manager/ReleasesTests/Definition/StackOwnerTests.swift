import ControlAPI
import HTTP
import Model
import Platform
import Store
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Releases
@testable import Stacks

@Suite struct StackOwnerTests {
    private func withShop(_ body: (StackUsers) async throws -> Void) async throws {
        try await StackUsers.run { users in
            try await users.add("anna", Role(.deployer, stacks: ["shop"], domains: ["shop.test"]))
            try await users.deploy("shop", StackUsers.compose("shop"), as: "anna")
            try await body(users)
        }
    }

    @Test func authorWhoLosesTheStackLosesItsReleases() async throws {
        try await withShop { users in
            let engine = users.site.engine(as: "anna")
            let release = try #require(try await engine.releases(of: "shop").last)
            try await users.add("anna", Role(.deployer, stacks: ["blog"]))
            #expect(try await engine.releases(of: "shop").isEmpty)
            await #expect(throws: EngineError.self) { try await engine.spec(of: release) }
            await #expect(throws: EngineError.self) { try await engine.source(of: release) }
            _ = try? await engine.call(.delete, EngineClient.releases(of: "shop"))
            #expect(users.site.releases == [release])
        }
    }

    @Test func labelDoesNotJoinTheStackOfAnotherOwner() async throws {
        try await withShop { users in
            try await users.site.addToken("red")
            var spec = ServiceSpec(
                name: "own", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "app:1")), mode: .replicated(0))
            spec.labels = ["team": "red", StackLabel.name: "shop"]
            let engine = users.site.engine(as: "red")
            let error = await #expect(throws: EngineError.self) {
                try await engine.call(.post, ["services", "create"], json: spec)
            }
            #expect(error?.status == 403)
            spec.labels?[StackLabel.name] = "other"
            try await engine.call(.post, ["services", "create"], json: spec)
        }
    }

    @Test func deployerHasTheCopyOfItsStackWithItsHostUntilItIsGone() async throws {
        try await withShop { users in
            try await users.site.cluster.write { transaction in
                var git = GitSettings(at: start)
                git.domain = "apps.test"
                try transaction.put(git)
            }
            try await users.deploy("shop-trial", "services: {web: {image: 'app:1', deploy: {replicas: 0}}}")
            try await users.site.cluster.change(StackSettings.self, "shop-trial") { $0.owner?.original = "shop" }
            let (engine, path) = (users.site.engine(as: "anna"), ["cluster", "stacks", "shop-trial"])
            #expect(try await engine.settings(of: "shop-trial").cluster.domain == "apps.test")
            try await engine.call(.delete, path, query: [("keepPreview", "1")])
            try await engine.call(.delete, ["services", "shop-trial_web"])
            try await engine.call(.delete, ["networks", "shop-trial_default"])
            try await engine.call(.delete, path)
            #expect(users.snapshot.get(StackSettings.self, "shop-trial") == nil)
        }
    }

    @Test func ownerChangesByItsOwnRouteAndNotWithTheSettings() async throws {
        try await withShop { users in
            let path = ["cluster", "stacks", "shop", "owner"]
            let owner = { users.snapshot.get(StackSettings.self, "shop")?.owner?.description }
            try await users.site.engine(as: "anna").editSettings(of: "shop") {
                $0.owner = StackSettings.Owner(team: nil)
            }
            #expect(owner() == "deployers")
            try await users.site.engine().call(.post, path, json: StackSettings.Owner(team: nil))
            #expect(owner() == "administrators" && users.site.services["shop_web"]?.team == nil)
        }
    }

    @Test func existingStackGetsItsOwnerWithoutAChangeOfItsServices() async throws {
        try await withShop { users in
            let cluster = users.site.cluster
            try await cluster.write { $0.delete(StackSettings.self, "shop") }
            let services = users.site.services
            try await StackOwnersStep.run(
                ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { start })
            #expect(users.snapshot.get(StackSettings.self, "shop")?.owner?.description == "deployers")
            #expect(users.site.services == services)
        }
    }

    @Test func teamGetsWhatEarlierReleasesHaveGeneratedAndNothingElse() async throws {
        try await StackUsers.run { users in
            let text = """
                services:
                  web: {image: 'app:1', secrets: [key], configs: [page], deploy: {replicas: 0, labels: {team: red}}}
                secrets: {key: {content: a}}
                configs: {page: {content: b}}
                """
            let (cluster, engine) = (users.site.cluster, users.site.engine())
            try await users.site.addToken("red")
            try await users.deploy("shop", text)
            let other = FileSpec(name: "other", labels: [StackLabel.name: "shop"], data: [1])
            try await engine.call(.post, ["secrets", "create"], json: other)
            try await engine.editSettings(of: "shop") { $0.labels = ["team": "red"] }
            await #expect(throws: (any Error).self) { try await users.deploy("shop", text, as: "red") }
            try await TeamLabels(
                api: ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { start }
            ).round()
            #expect(users.snapshot.named(Secret.self, "other").first?.spec.labels == other.labels)
            try await users.deploy("shop", text.replacing("app:1", with: "app:2"), as: "red")
            #expect(try users.spec("shop_web").pinnedImage.tag == "2")
        }
    }
}
