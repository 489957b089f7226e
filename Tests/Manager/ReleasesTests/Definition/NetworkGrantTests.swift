import Compose
import HTTP
import Model
import Platform
import Store
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

@Suite struct NetworkGrantTests {
    private static let network = "networks: {db: {external: true, name: data_default}}"
    private static let path = ["cluster", "stacks", "shop", "networks", "data_default"]

    /// Runs a test with the stack `data` of the administrators, and `ci`, who may deploy `shop`.
    private func run(_ body: (StackUsers) async throws -> Void) async throws {
        try await StackUsers.run { users in
            try await users.add("ci", Role(.deployer, stacks: ["shop"], domains: ["shop.test"]))
            try await users.deploy("data", "services: {db: {image: 'db:1', deploy: {replicas: 0}}}")
            try await body(users)
        }
    }

    private func attached(version: Int = 1, alias: String = "shop") -> String {
        StackUsers.compose("shop", version: version, web: "networks: {db: {aliases: [\(alias)]}}") + "\n" + Self.network
    }

    @Test func editOfAnAdministratorGrantsTheNetworkAndNothingElse() async throws {
        try await run { users in
            try await users.deploy("shop", StackUsers.compose("shop"), as: "ci")
            try await users.edit("shop") { $0.edit("services: {web: {networks: [default, db]}}\n" + Self.network) }
            try await users.deploy("shop", StackUsers.compose("shop", version: 2), as: "ci")
            #expect(
                try users.spec("shop_web").pinnedImage.tag == "2" && users.spec("shop_web").attachedNetworks.count == 2)
            #expect(try await users.site.engine().settings(of: "shop").grantedNetworks == ["data_default"])
            let ci = users.site.engine(as: "ci")
            #expect(try await ci.services(inStack: "data").isEmpty)
            #expect(try await ci.clusterNetworks().first { $0.networkName == "data_default" }?.labels == [:])
            await #expect(throws: EngineError.self) { try await ci.call(.get, ["networks", "data_default"]) }
            try await users.edit("shop") { $0.edit("") }
            #expect(try await users.site.engine().settings(of: "shop").grantedNetworks == nil)
        }
    }

    @Test func deployerIsToldWhatToAskForWhetherOrNotTheNetworkExists() async throws {
        try await run { users in
            var messages: [String] = []
            for name in ["data_default", "none_default"] {
                let text = attached().replacing("data_default", with: name)
                let failure = await #expect(throws: Failure.self) { try await users.deploy("shop", text, as: "ci") }
                messages.append(failure?.description.replacing(name, with: "NAME") ?? "")
            }
            #expect(messages[0] == messages[1] && messages[0].contains("stack configure shop --network NAME"))
            try await users.site.engine().call(.post, Self.path)
            try await users.deploy("shop", attached(), as: "ci")
        }
    }

    @Test func revocationOutlastsAnUnrelatedEditAndTheDeployersSettings() async throws {
        try await run { users in
            try await users.deploy("shop", attached())
            let ids = users.snapshot.get(StackSettings.self, "shop")?.grantedNetworks
            #expect(try await users.site.engine().fetch([String].self, Self.path, method: .delete) == ["shop_web"])
            try await users.edit("shop") { $0.edit("services: {web: {environment: {A: b}}}") }
            try await users.site.engine(as: "ci").editSettings(of: "shop") { $0.grantedNetworks = ids }
            await #expect(throws: Failure.self) { try await users.deploy("shop", attached(version: 2), as: "ci") }
        }
    }

    @Test func deployerCannotTakeTheNameOfTheDatabase() async throws {
        try await run { users in
            try await users.deploy("shop", attached())
            let failure = await #expect(throws: Failure.self) {
                try await users.deploy("shop", attached(alias: "DB"), as: "ci")
            }
            #expect(failure?.message.contains("another stack has the name db") == true)
        }
    }

    @Test func generatedNetworksAndSecretsGetTheLabelOfTheirTeam() throws {
        var settings = PushSettings(stack: StackSettings(of: "shop", at: .zero), cluster: GitSettings(at: .zero))
        settings.stack.labels = ["team": "web", "unused": "x"]
        let text =
            "services: {web: {image: a, secrets: [key], deploy: {labels: {team: web}}}}\nsecrets: {key: {content: a}}"
        let stack = try ComposeText(compose: text, settings: settings).definition(of: "shop").stack
        let labels = stack.networks.map(\.labels) + stack.files.compactMap(\.spec.labels)
        #expect(labels.count == 2 && labels.allSatisfy { $0["team"] == "web" && $0["unused"] == nil })
    }

    @Test func failedReleaseNeitherGrantsNorRevokes() async throws {
        try await run { users in
            let granted = { users.snapshot.get(StackSettings.self, "shop")?.grantedNetworks?.count }
            // Without a planner, a service with a replica never runs.
            let failing = { (text: String) in
                text.replacing("replicas: 0", with: "replicas: 1") + "\nx-martlet: {failure_action: pause}"
            }
            try await users.site.deploy(StackUsers.compose("shop"))
            try await users.site.deploy(failing(attached()))
            #expect(granted() == nil)
            try await users.site.deploy(attached())
            #expect(granted() == 1)
            try await users.site.deploy(failing(StackUsers.compose("shop")))
            #expect(granted() == 1)
            #expect(users.site.states == ["1 done", "2 failed", "3 done", "4 failed"])
        }
    }
}
