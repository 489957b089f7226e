import HTTP
import Model
import Platform
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

/// The dashboard's editor changes a Compose file of a stack whose other files it does not have.
@Suite struct EditedFileTests {
    private static func compose(_ web: String = "user: a") -> String {
        StackUsers.compose("shop", web: "secrets: [token]\n    \(web)") + "\nsecrets: {token: {file: token.txt}}"
    }

    private func deploy(_ users: StackUsers) async throws {
        let files = ["compose.yaml": Self.compose(), "token.txt": "hunter2"]
        try await users.deploy(definition: try await users.shopDefinition(of: files))
    }

    private func plan(_ text: String, _ users: StackUsers) async throws -> ReleasePlan {
        try await users.site.engine().fetch(
            ReleasePlan.self, ["cluster", "stacks", "shop", "plan"], method: .post,
            json: ComposeText(compose: text, replaces: "/work/compose.yaml"))
    }

    @Test func editKeepsTheSecretFromAFileAndReadsAStoredVariable() async throws {
        try await StackUsers.run { users in
            try await deploy(users)
            #expect(try await plan(Self.compose(), users).changes == [])
            try await users.store("MODE", value: "fast", in: "shop")
            let text = Self.compose(#"environment: {MODE: "${MODE}"}"#)
            let release = try #require(try await plan(text, users).release)
            try await users.site.engine().call(.post, EngineClient.releases(of: "shop"), json: release)
            try await users.site.lead()
            #expect(try users.environment("shop_web") == ["MODE=fast"])
            #expect(try users.shopSecret == "hunter2")
            #expect(try await users.shopSettings.variableStatuses == ["MODE": .applied])
            #expect(try await plan(text, users).changes == [])
        }
    }

    @Test(arguments: [("build: .", "services.web.build needs the project's files", nil), ("cpus: many", "cpus", 7)])
    func mistakeOrChangeThatNeedsFilesIsRefused(web: String, words: String, line: Int?) async throws {
        try await StackUsers.run { users in
            try await deploy(users)
            let plan = try await plan(Self.compose(web), users)
            let error = try #require(plan.errors.first)
            #expect(error.message.contains(words) && error.line == line, "\(error)")
            #expect(plan.release == nil)
        }
    }
}
