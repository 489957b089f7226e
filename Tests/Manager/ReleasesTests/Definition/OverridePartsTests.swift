import Compose
import Model
import Platform
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

/// The override file, the values of commands, and what they hide.
@Suite struct OverridePartsTests {
    private static func mail(_ host: String) -> String { "services: {web: {environment: {SMTP: \(host)}}}\n" }
    private static func files(_ host: String) -> [String: String] {
        ["compose.yaml": StackUsers.compose("shop", web: "environment: {SMTP: \(host)}")]
    }

    @Test func correctedFileKeepsTheValuesOfCommandsAndAnEmptyOneClearsAll() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"))
            try await users.edit("shop") { $0.edit(Self.mail("mial")) }
            try await users.set("USER", to: "wiki", in: "shop")
            let allow = "martlet.route.allow"
            try await users.edit("shop") { try $0.set(["deploy", "labels", allow], of: "web", to: "10.0.0.0/8") }
            try await users.edit("shop") { $0.edit(Self.mail("mail")) }
            #expect(try users.environment("shop_web") == ["SMTP=mail", "USER=wiki"])
            #expect(try users.spec("shop_web").labels?[allow] == "10.0.0.0/8")
            #expect(try await users.shopSettings.overrideFile == Self.mail("mail"))
            #expect(try await users.edit("shop") { $0.edit("\n") }.hazards.count == 1)
            #expect(try users.environment("shop_web").isEmpty && users.spec("shop_web").labels?[allow] == nil)
        }
    }

    @Test func resetRemovesAValueOfTheSourceAndOutlastsLaterCommands() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop", web: "environment: {DEBUG: 1, MODE: a}"))
            try await users.edit("shop") { try $0.reset(["environment", "DEBUG"], of: "web") }
            try await users.edit("shop") { try $0.set(["environment", "MODE"], of: "web", to: "b") }
            #expect(try users.environment("shop_web") == ["MODE=b"])
            #expect(try await users.shopSettings.commandValues?.map(\.value) == ["!reset", "b"])
            try await users.edit("shop") { try $0.set(["environment", "DEBUG"], of: "web", to: nil) }
            #expect(try users.environment("shop_web") == ["DEBUG=1", "MODE=b"])
        }
    }

    @Test(arguments: [
        ["deploy", "resources", "limits", "memory"], ["deploy", "labels", "martlet.routes.labels.allow"],
        ["environment", "spring.profiles"], ["labels"],
    ])
    func dotsInNamesOfLabelsAndVariablesSeparateNoKeys(path: [String]) {
        #expect(StackOverride.path(of: path.joined(separator: ".")) == path)
    }

    @Test func overrideOfVersion050OpensWhole() async throws {
        func stored(_ text: String, revision: Int) throws -> StackOverride {
            let json = #"{"Text": \#(JSON.quoted(text)), "Revision": \#(revision), "Replacements": {}}"#
            return try JSON.decode(StackOverride.self, from: Array(json.utf8))
        }
        let commands =
            "--- # Commands and the dashboard rewrite the rest of this file.\nservices:\n  web:\n    user: a\n"
        let old = try stored(Self.mail("one") + commands, revision: 1)
        #expect(old.fileText == Self.mail("one") && old.commandValues.map(\.path) == [["user"]])
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"))
            try await users.edit("shop") { $0 = old }
            #expect(try users.spec("shop_web").taskTemplate.containerSpec?.user == "a")
        }
    }

    @Test func valueOfACommandForAServiceThatIsGoneDoesNotBlockTheFile() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"))
            try await users.edit("shop") { $0.edit("services: {db: {image: 'db:1', deploy: {replicas: 0}}}") }
            try await users.edit("shop") { try $0.set(["user"], of: "db", to: "7") }
            try await users.edit("shop") { $0.edit(Self.mail("mail")) }
            #expect(users.site.services.keys.sorted() == ["shop_web"])
        }
    }

    @Test func hiddenChangeOfTheFilesIsNamedUntilItIsResolved() async throws {
        try await StackUsers.run { users in
            func deploy(_ host: String) async throws -> [String] {
                try await users.deploy(definition: try await users.shopDefinition(of: Self.files(host)))
            }
            _ = try await deploy("one")
            try await users.edit("shop") { $0.edit(Self.mail("own")) }
            let hidden = ["the override hides the source's services.web.environment.SMTP"]
            for (host, named) in [("one", []), ("two", hidden), ("two", hidden), ("own", []), ("one", hidden)] {
                #expect(try await deploy(host) == named, "\(host)")
            }
        }
    }

    @Test func changeOfTheOverrideFileThatACommandHidesIsNamed() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"))
            try await users.set("SMTP", to: "set", in: "shop")
            let definition = try await users.shopDefinition { $0.override?.edit(Self.mail("file")) }
            #expect(
                definition.stack.omissions.map(\.remedy) == [
                    "Run 'clusterctl stack edit shop --service web --unset environment.SMTP'"
                ])
        }
    }

    @Test func exportedFileTakesThePlaceOfTheOverride() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"), by: .template)
            try await users.edit("shop") { $0.edit(Self.mail("old")) }
            try await users.set("USER", to: "wiki", in: "shop")
            let exported = try #require(try await users.shopSettings.override).exported
            let files = [
                "compose.yaml": StackUsers.compose("shop"),
                "compose.override.yaml": exported.replacing("SMTP: old", with: "SMTP: new"),
            ]
            #expect(try await users.deploy(definition: try await users.shopDefinition(of: files)).isEmpty)
            #expect(try users.environment("shop_web") == ["SMTP=new", "USER=wiki"])
            #expect(try await users.shopSettings.override?.isEmpty == true)
        }
    }

    @Test func secretOfTheSourceReturnsWhenItIsTakenOutOfTheOverride() async throws {
        let text = StackUsers.compose("shop", web: "secrets: [key]") + "\nsecrets: {key: {file: key.txt}}"
        try await StackUsers.run { users in
            func deploy(_ key: String) async throws -> [String] {
                let definition = try await users.shopDefinition(of: ["compose.yaml": text, "key.txt": key])
                return try await users.deploy(definition: definition)
            }
            _ = try await deploy("one")
            try await users.edit("shop") { $0.edit("secrets: {key: {content: own}}") }
            #expect(try await deploy("one").isEmpty)
            #expect(try await deploy("two") == ["the override hides the source's secrets.key"])
            #expect(try users.shopSecret == "own")
            try await users.edit("shop") { $0.edit("") }
            #expect(try users.shopSecret == "two")
        }
    }

    @Test func eachDifferingSettingIsListedWithItsOriginAndWithoutSecrets() async throws {
        try await StackUsers.run { users in
            try await users.store("KEY", "hunter2", isSecret: true)
            try await users.deploy("shop", StackUsers.compose("shop"))
            try await users.edit("shop") { $0.edit(#"services: {web: {environment: {URL: "db://${KEY}"}}}"#) }
            try await users.edit("shop") { try $0.set(["user"], of: "web", to: "7") }
            try await users.update("shop_web") { spec in
                spec.taskTemplate.containerSpec?.hostname = "hand"
                spec.mode?.replicated?.replicas = 2
            }
            let settings = try await users.site.engine().differingSettings(of: try #require(users.site.releases.last))
            #expect(
                settings.map { "\($0.origin.rawValue): \($0.setting) \($0.value ?? "hidden")" }.sorted() == [
                    "command: user 7", "manual change: ContainerSpec.Hostname none -> hand",
                    "override file: environment.URL hidden", "scaling: deploy.replicas 2", "variable: KEY hidden",
                ])
        }
    }
}
