import Compose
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

/// The variables of a removed stack stay as long as its data.
@Suite struct KeptVariablesTests {
    private static func compose(team: String) -> String {
        "services: {web: {image: 'app:1', network_mode: none, deploy: {replicas: 0, labels: {team: \(team)}}}}"
    }

    /// Runs a test with a stack of the team red that has a password, a webhook and one place with data.
    private func withShop(data: String? = "shop_data", _ body: (StackUsers) async throws -> Void) async throws {
        try await StackUsers.run { users in
            for team in ["red", "blue"] { try await users.site.addToken(team) }
            try await users.deploy("shop", Self.compose(team: "red"), as: "red")
            try await users.store("KEY", "only", isSecret: true, as: "red")
            try await users.site.cluster.change(StackSettings.self, "shop") { settings in
                settings.imageWebhookSecret = "hook"
                settings.upstream = .init(url: "https://git.example/a", intervalSeconds: 60, token: "mt-1")
            }
            if let data {
                var volume = NodeVolume(name: data)
                volume.labels = volume.isFolder ? nil : [StackLabel.name: "shop"]
                var record = ClusterVolume(volume, on: TestCluster.node("m1"), state: .present, at: start)
                record.slots = ["shop_web.1"]
                try await users.site.cluster.write { [record] in try $0.put(record) }
            }
            try await body(users)
        }
    }

    private func deleteData(_ users: StackUsers) async throws {
        try await users.site.cluster.write { transaction in
            for record in transaction.snapshot.all(ClusterVolume.self) {
                transaction.delete(ClusterVolume.self, record.id)
            }
        }
    }

    /// The record of the stack after a round of the leader's loop.
    private func record(_ users: StackUsers) async throws -> StackSettings? {
        let cluster = users.site.cluster
        let api = ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { start }
        try await KeptVariables(api: api).round()
        return users.snapshot.get(StackSettings.self, "shop")
    }

    @Test(arguments: ["shop_data", "/srv/shop"], [true, false])
    func onlyTheVariablesStayUntilTheDataIsDeleted(data: String, byStackRemove: Bool) async throws {
        try await withShop(data: data) { users in
            if byStackRemove { try await users.site.engine().call(.delete, ["cluster", "stacks", "shop"]) }
            try await users.site.remove("shop_web")
            let kept = try #require(try await record(users))
            #expect(kept.variables["KEY"]?.value == "only" && kept.upstream == nil && kept.imageWebhookSecret == nil)
            try await deleteData(users)
            #expect(try await record(users) == nil)
        }
    }

    @Test func stackWithoutDataLeavesNothing() async throws {
        try await withShop(data: nil) { users in
            try await users.site.remove("shop_web")
            #expect(users.snapshot.get(StackSettings.self, "shop") == nil)
        }
    }

    @Test func onlyTheOwnerGetsTheVariablesAndTheName() async throws {
        try await withShop { users in
            try await users.site.remove("shop_web")
            let blue = users.site.engine(as: "blue")
            await #expect(throws: EngineError.self) { _ = try await blue.settings(of: "shop") }
            await #expect(throws: EngineError.self) { try await blue.call(.delete, ["cluster", "stacks", "shop"]) }
            let service = try ReleaseCluster.spec(Self.compose(team: "blue")).stack.services[0].spec
            let refusal = await #expect(throws: EngineError.self) {
                try await blue.call(.post, ["services", "create"], json: service)
            }
            #expect(refusal?.status == 403)
            let error = await #expect(throws: EngineError.self) {
                try await users.deploy("shop", Self.compose(team: "blue"))
            }
            #expect(error?.message.contains("has left variables that belong to team=red") == true)
            try await users.deploy("shop", Self.compose(team: "red"))
            try await deleteData(users)
            #expect(try await record(users)?.keptForVolumes == nil)
            #expect(try await users.site.engine(as: "red").settings(of: "shop").stack.variables["KEY"]?.value == "only")
        }
    }

    @Test func variablesThatAreStoredAfterTheRemovalOutlastTheData() async throws {
        try await withShop { users in
            try await users.site.remove("shop_web")
            try await users.store("KEY", "next", as: "red")
            try await deleteData(users)
            #expect(try await record(users)?.variables["KEY"]?.value == "next")
        }
    }
}
