import HTTP
import Model
import Platform
import Testing

@testable import APIClient
@testable import Compose
@testable import ManagerTestSupport
@testable import Stacks

/// A stored variable is pending until a release has it.
@Suite struct PendingVariableTests {
    private static let compose = StackUsers.compose("shop", web: #"environment: {KEY: "${KEY:-none}"}"#)

    @Test(arguments: StackUsers.Way.allCases)
    func changedVariableIsPendingUntilTheNextDeploymentAndAfterARollback(way: StackUsers.Way) async throws {
        try await StackUsers.run { users in
            try await users.store("KEY", "first")
            try await users.deploy("shop", Self.compose, by: way)
            #expect(try await users.shopSettings.variableStatuses == ["KEY": .applied])
            for (value, pending) in [("second", ["KEY"]), ("first", []), (nil, ["KEY"]), ("second", ["KEY"])] {
                try await users.store("KEY", value)
                #expect(try await users.shopSettings.pendingVariables == pending)
            }
            try await users.deploy("shop", Self.compose, by: way)
            #expect(try await users.shopSettings.pendingVariables == [])
            try await users.rollBack("shop", to: 1)
            #expect(try await users.shopSettings.pendingVariables == ["KEY"])
        }
    }

    @Test func editNamesAPendingVariableAndLeavesIt() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", Self.compose)
            try await users.store("KEY", "new")
            try await users.store("OTHER", "1")
            let edit = try await users.shopDefinition { try $0.override?.set(["user"], of: "web", to: "7") }
            #expect(try await users.deploy(definition: edit) == ["the change of the variable KEY"])
            #expect(try users.environment("shop_web") == ["KEY=none"])
            #expect(try await users.shopSettings.variableStatuses == ["KEY": .pending, "OTHER": .unused])
        }
    }

    @Test func applyReadsTheFilesAgainWithTheSameShellAndEnvFile() async throws {
        let web = #"environment: {URL: "${URL}", TAG: "${TAG}"}"# + "\n    secrets: [key, token]"
        let files = [
            "compose.yaml": StackUsers.compose("shop", web: web)
                + "\nsecrets: {key: {environment: KEY}, token: {file: token.txt}}",
            ".env": "# old: hunter1\nCLOUD=hunter2\nURL=\"db://${HOST}\"\n", "token.txt": "hunter3",
        ]
        try await StackUsers.run { users in
            for (name, value) in ["HOST": "one", "KEY": "old", "TAG": "stored"] { try await users.store(name, value) }
            let first = try await users.shopDefinition(of: files, shell: ["TAG": "shell"])
            #expect(try await users.deploy(definition: first).first?.hasPrefix("the stored variable TAG") == true)
            let inputs = try #require(first.source.inputs).files.values.map {
                String(decoding: $0.bytes, as: UTF8.self)
            }
            #expect(inputs.count == 2 && !inputs.joined().contains("hunter"))
            for host in ["two", "three"] {
                try await users.store("HOST", host)
                try await users.store("KEY", "key of \(host)")
                let applied = try await users.shopDefinition { $0.appliesVariables = true }
                #expect(try await users.deploy(definition: applied).isEmpty)
                #expect(try users.environment("shop_web") == ["TAG=shell", "URL=db://\(host)"])
                #expect(try users.shopSecret == "key of \(host)")
            }
            #expect(
                try await users.shopSettings.variableStatuses == [
                    "HOST": .applied, "KEY": .applied, "TAG": .overridden,
                ])
            try await users.edit("shop") { try $0.set(["user"], of: "web", to: "7") }
            #expect(try users.environment("shop_web").last == "URL=db://three" && users.shopSecret == "key of three")
        }
    }

    @Test func variableThatOnlyAnotherEnvFileSetsIsUnused() async throws {
        let files = ["compose.yaml": StackUsers.compose("shop", web: "env_file: .env.prod"), ".env.prod": "DEBUG=0\n"]
        try await StackUsers.run { users in
            try await users.store("DEBUG", "0")
            try await users.deploy(definition: try await users.shopDefinition(of: files))
            try await users.store("DEBUG", "1")
            try await users.deploy(definition: try await users.shopDefinition { $0.appliesVariables = true })
            #expect(try users.environment("shop_web") == ["DEBUG=0"])
            #expect(try await users.shopSettings.variableStatuses == ["DEBUG": .unused])
        }
    }

    @Test func variableWhoseLineInTheEnvFileIsReplacedIsUnused() async throws {
        let web = "env_file: [.env, .env.prod]\n    environment: {MODE: literal}"
        let files = [
            "compose.yaml": StackUsers.compose("shop", web: web), ".env": "HOST=a\nKEY=a\nMODE=a\nSIZE=a\n",
            ".env.prod": "HOST=db://${HOST}\nSIZE=prod\n",
        ]
        try await StackUsers.run { users in
            try await users.deploy(definition: try await users.shopDefinition(of: files))
            for name in ["HOST", "KEY", "MODE", "SIZE"] { try await users.store(name, "new") }
            try await users.deploy(definition: try await users.shopDefinition { $0.appliesVariables = true })
            #expect(try users.environment("shop_web") == ["HOST=db://new", "KEY=new", "MODE=literal", "SIZE=prod"])
            #expect(
                try await users.shopSettings.variableStatuses == [
                    "HOST": .applied, "KEY": .applied, "MODE": .unused, "SIZE": .unused,
                ])
        }
    }

    @Test func variableThatTheOverrideNoLongerReadsIsUnused() async throws {
        try await StackUsers.run { users in
            try await users.store("DEBUG", "1")
            try await users.deploy(definition: try await users.shopDefinition(of: ["compose.yaml": Self.compose]))
            for (value, status) in [("${DEBUG}", VariableUse.Status.applied), (nil, .unused)] {
                try await users.edit("shop") { try $0.set(["environment", "DEBUG"], of: "web", to: value) }
                #expect(try await users.shopSettings.variableStatuses == ["DEBUG": status])
            }
        }
    }

    @Test func applyRefusesAVariableThatABuildReads() async throws {
        try await StackUsers.run { users in
            let text = StackUsers.compose("shop", web: #"build: {args: {MODE: "${MODE:-a}"}}"#)
            try await users.deploy(definition: try await users.shopDefinition(of: ["compose.yaml": text]))
            try await users.store("MODE", "b")
            let error = await #expect(throws: ComposeError.self) {
                _ = try await users.shopDefinition { $0.appliesVariables = true }
            }
            #expect(error?.message.contains("services.web.build") == true)
        }
    }

    @Test(arguments: [false, true]) func leaderRestoresTheVariablesOfAFailedRelease(fails: Bool) async throws {
        try await StackUsers.run { users in
            for name in ["KEY", "GONE", "LATER"] { try await users.store(name, "old") }
            try await users.deploy("shop", Self.compose)
            let former = try await users.shopSettings.stack.variables
            for name in ["KEY", "LATER", "ADDED"] { try await users.store(name, "new") }
            try await users.store("GONE", nil)
            try await users.store("PASSWORD", "new", isSecret: true)
            let engine = users.site.engine()
            // Without a planner, a service with a replica never runs.
            var release = try await engine.edit(of: "shop", reason: "env") {
                $0.override?.edit("services: {web: {user: a, deploy: {replicas: \(fails ? 1 : 0)}}}")
            }
            release.variableUndo = VariableUndo(from: former, to: try await users.shopSettings.stack.variables)
            release.timeoutNanoseconds = 100_000_000
            try await engine.call(.post, EngineClient.releases(of: "shop"), json: release)
            #expect(try await engine.spec(of: try #require(users.site.releases.last)).variableUndo == nil)
            try await users.store("LATER", "newer")
            try await users.site.lead()
            let rest = fails ? ["KEY": "old", "GONE": "old"] : ["KEY": "new", "ADDED": "new"]
            let values = try await users.shopSettings.stack.variables.mapValues(\.value)
            #expect(values == rest.merging(["LATER": "newer", "PASSWORD": "new"]) { $1 })
        }
    }

    @Test func readersOfAReleaseSeeNoDigests() async throws {
        try await StackUsers.run { users in
            try await users.store("KEY", "short", isSecret: true)
            try await users.deploy("shop", Self.compose)
            let release = try #require(users.site.releases.last)
            #expect(try await users.site.engine().spec(of: release).variableUse == nil)
        }
    }
}
