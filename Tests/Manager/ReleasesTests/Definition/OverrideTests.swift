import Compose
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

@Suite struct OverrideTests {
    private static let mail = "# Our mail server.\nservices:\n  web:\n    environment: {SMTP: mail.test}\n"

    @Test(arguments: StackUsers.Way.allCases)
    func overrideSurvivesNewerSources(way: StackUsers.Way) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"), by: way)
            try await users.edit("shop") { $0.edit(Self.mail) }
            try await users.set("MODE", to: "a $b", in: "shop")
            try await users.deploy("shop", StackUsers.compose("shop", version: 2), by: way)
            #expect(try users.environment("shop_web") == ["MODE=a $b", "SMTP=mail.test"])
            #expect(try users.spec("shop_web").pinnedImage.tag == "2")
            #expect(try await users.site.engine().settings(of: "shop").override?.text.hasPrefix(Self.mail) == true)
        }
    }

    @Test func imageOfTheOverrideLastsUntilTheSourceBringsAnother() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"))
            try await users.edit("shop") { try $0.set(["image"], of: "web", to: "app:2") }
            for (source, running) in [(1, "2"), (3, "3"), (1, "1")] {
                let plan = try await users.deploy("shop", StackUsers.compose("shop", version: source))
                #expect(try users.spec("shop_web").pinnedImage.tag == running)
                #expect(
                    plan.hazards
                        == (running == "1" ? ["shop_web has data, and gets an older version of app: 1 after 3"] : []))
            }
        }
    }

    @Test func variableKeepsAChangeByHandAndADeploymentListsIt() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop", version: 2))
            try await users.update("shop_web") { $0.taskTemplate.containerSpec?.image = "app:3" }
            #expect(try await users.set("MODE", to: "1", in: "shop").changes == ["shop_web": ["ContainerSpec.Env"]])
            #expect(try users.spec("shop_web").pinnedImage.tag == "3")
            let plan = try await users.deploy("shop", StackUsers.compose("shop", version: 2))
            #expect(plan.setBack == ["shop_web ContainerSpec.Image: app:3 -> app:2"] && plan.hazards.count == 1)
        }
    }

    @Test func editLeavesAnotherServiceStopped() async throws {
        try await StackUsers.run { users in
            try await users.deploy(
                "shop", StackUsers.compose("shop", more: "db: {image: 'db:1', deploy: {replicas: 0}}"))
            try await users.update("shop_db") { $0.isStopped = true }
            for value in ["1", "2"] {
                #expect(try await users.set("MODE", to: value, in: "shop").changes.keys.sorted() == ["shop_web"])
                #expect(try users.spec("shop_db").isStopped)
            }
        }
    }

    @Test func contentReplacesASecretOfTheSource() async throws {
        try await StackUsers.run { users in
            try await users.site.engine().editSettings(of: "shop") {
                $0.variables["KEY"] = .init("old", isSecret: true)
            }
            let text = StackUsers.compose("shop", web: "secrets: [key]") + "\nsecrets: {key: {environment: KEY}}"
            try await users.deploy("shop", text)
            try await users.edit("shop") { $0.edit("secrets: {key: {content: new}}") }
            let id = try #require(try users.spec("shop_web").taskTemplate.containerSpec?.secrets?.first?.secretID)
            #expect(users.snapshot.get(Secret.self, id)?.spec.data?.bytes == Array("new".utf8))
            #expect(try await users.deploy("shop", text).changes.isEmpty)
        }
    }

    @Test func portBesideAProtectedRouteIsAHazard() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop", labels: "martlet.route.allow: 10.0.0.0/8"))
            let plan = try await users.edit("shop") { $0.edit("services: {web: {ports: ['8080:80', '2222:22']}}") }
            #expect(plan.hazards == ["port 8080 reaches shop_web without the allow of its route shop.test"])
            #expect(users.site.releases.last?.hazards == plan.hazards)
        }
    }

    @Test func overrideLendsNoRights() async throws {
        try await StackUsers.run { users in
            try await users.add("anna", Role(.deployer, stacks: ["shop"], domains: ["shop.test"]))
            try await users.deploy("shop", StackUsers.compose("shop"), as: "anna")
            let socket = "services: {web: {volumes: ['/var/run:/run']}}"
            await #expect(throws: Failure.self) { try await users.edit("shop", as: "anna") { $0.edit(socket) } }
            try await users.edit("shop") { $0.edit(socket) }
            await #expect(throws: Failure.self) {
                try await users.deploy("shop", StackUsers.compose("shop", version: 2), as: "anna")
            }
            #expect(try users.spec("shop_web").pinnedImage.tag == "1")
        }
    }

    @Test(arguments: [
        ("services: {web: {env_file: /etc/shadow}}", "cannot use env_file"),
        ("include: [a.yaml]", "cannot use include"),
        ("services: {web: {volumes: ['./a:/a']}}", "cannot use a relative path"),
        ("services: {web: {volumes: ['${WHERE}:/a']}}", "variables only under"),
        ("secrets: {a: {file: /etc/shadow}}", "cannot use file"), ("services: {wb: {user: a}}", "no service wb"),
    ])
    func overrideThatReadsElsewhereIsRefused(text: String, message: String) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", StackUsers.compose("shop"))
            let error = await #expect(throws: ComposeError.self) { try await users.edit("shop") { $0.edit(text) } }
            #expect(error?.message.contains(message) == true, "\(String(describing: error))")
        }
    }

    @Test func damagedOverrideIsReadOrRefused() throws {
        var random = SeededRandom(seed: 7)
        var whole = StackOverride()
        whole.edit(Self.mail + "    image: app:2\n    volumes: [more:/more]\nvolumes: {more: {}}\n")
        try whole.set(["environment", "A"], of: "web", to: "${A:-b}")
        var read = 0
        for _ in 0..<500 {
            var bytes = Array(whole.text.utf8)
            for _ in 0...random.below(3) {
                bytes[random.below(bytes.count)] = Array("${}[]:-#&*! \n\t\"a".utf8)[random.below(16)]
            }
            var settings = PushSettings(stack: StackSettings(of: "shop", at: .zero), cluster: GitSettings(at: .zero))
            settings.override = StackOverride()
            settings.override?.edit(String(decoding: bytes, as: UTF8.self))
            do {
                try settings.override?.set(["user"], of: "web", to: "1")
                _ = try ComposeText(compose: StackUsers.compose("shop"), settings: settings).definition(of: "shop")
                read += 1
            } catch { #expect(error is ComposeError) }
        }
        #expect((20..<480).contains(read))
    }
}
