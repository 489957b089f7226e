import Compose
import DockerAPI
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

@Suite(.serialized, .timeLimit(.minutes(5))) struct ReleasePlanTests {
    private let test: ReleaseCluster

    init() async throws { test = try await ReleaseCluster() }

    private static func file(_ more: String = "", name: String = "web") -> String {
        "services:\n  \(name):\n    image: web:1\n    deploy: {replicas: 0, labels: {team: a}}\n    \(more)\n"
    }

    private func plan(_ text: ComposeText, as token: String? = nil) async throws -> ReleasePlan {
        try await test.engine(as: token).fetch(
            ReleasePlan.self, ["cluster", "stacks", "shop", "plan"], method: .post, json: text)
    }

    private func deploy(_ text: ComposeText) async throws {
        let release = try #require(try await plan(text).release)
        try await test.engine().call(.post, EngineClient.releases(of: "shop"), json: release)
        try await test.lead()
    }

    private func summary(_ plan: ReleasePlan) -> [String] { plan.changes.map { "\($0.action) \($0.kind) \($0.name)" } }

    @Test func textReadsTheVariablesOfItsStackAfterTheGivenOnes() async throws {
        try await deploy(ComposeText(compose: Self.file()))
        try await test.engine().editSettings(of: "shop") {
            $0.variables = ["A": .init("stored", isSecret: false), "B": .init("stored", isSecret: false)]
        }
        let text = ComposeText(compose: Self.file("command: $A $B"), variables: ["B": "given"])
        let service = try await plan(text).release?.stack.services.first
        #expect(service?.spec.taskTemplate.containerSpec?.args == ["stored", "given"])
    }

    @Test func textIsDeployedWithTheLoginOfItsStackWhichThePlanHides() async throws {
        let login = RegistryCredentials(username: "ann", password: "secret").headerValue
        let other = RegistryCredentials(username: "bob", password: "other").headerValue
        try await test.engine().editSettings(of: "shop") { $0.logins = ["docker.io": login, "ghcr.io": other] }
        var text = ComposeText(compose: Self.file())
        #expect(try await plan(text).release?.logins == [:])
        try await deploy(text)
        let stored = test.cluster.snapshot.all(ServiceLogin.self).map(\.credentials.bytes)
        #expect(stored == [Array(login.utf8)])
        text.settings = try await test.engine().settings(of: "shop")
        #expect(try text.definition(of: "shop").release(prunes: false).logins == ["web:1": login])
    }

    @Test func planChangesNothingAndItsReleaseDeploysTheText() async throws {
        let text = ComposeText(
            compose: Self.file("env_file: web.env"), variables: ["N": "7"], files: ["web.env": "V=${N}"])
        let revision = test.cluster.snapshot.revision
        #expect(summary(try await plan(text)) == ["create network shop_default", "create service shop_web"])
        #expect(test.cluster.snapshot.revision == revision)
        try await deploy(text)
        #expect(test.states == ["1 done"])
        #expect(test.versions == ["web": "V=7"])
        #expect(try await plan(text).changes == [])
    }

    @Test func updateAndRollbackListTheirDifferences() async throws {
        try await deploy(ComposeText(compose: Self.file()))
        let changed = ComposeText(compose: Self.file("user: app"))
        #expect(
            try await plan(changed).changes.first?.differences == [
                .init(path: "ContainerSpec.User", text: "none -> app")
            ])
        try await deploy(changed)
        let rollback = try await test.engine().fetch(
            ReleasePlan.self, ["cluster", "stacks", "shop", "rollback", "plan"], method: .post)
        #expect(rollback.changes.first?.differences?.map(\.text) == ["app -> none"])
        #expect(rollback.release == nil)
    }

    @Test(arguments: [(false, "keep"), (true, "remove")])
    func serviceThatLeftTheTextGoesOnlyWithPrune(prunes: Bool, action: String) async throws {
        try await deploy(ComposeText(compose: Self.file()))
        let plan = try await plan(ComposeText(compose: Self.file(name: "api"), prunes: prunes))
        #expect(summary(plan) == ["create service shop_api", "\(action) service shop_web"])
    }

    @Test(arguments: [
        ("imagee: x", 5, "imagee"), ("ports: [a: b: c]", 5, ""), ("volumes: ['./data:/data:ro']", 5, "relative path"),
        ("volumes: [./app.toml:/app.toml]", 5, "./app.toml does not exist"),
        ("secrets: [word]\nsecrets:\n  word: {external: true}", 7, "word"),
    ])
    func mistakeIsReportedWithItsLine(more: String, line: Int, words: String) async throws {
        let plan = try await plan(ComposeText(compose: Self.file(more)))
        let error = try #require(plan.errors.first)
        #expect(error.file == "compose.yaml" && error.line == line && error.message.contains(words), "\(error)")
        #expect(plan.release == nil)
    }

    @Test func relativeFolderBecomesAnEmptyVolume() async throws {
        let text = ComposeText(compose: Self.file("volumes: [./data:/data]"))
        #expect(try await plan(text).warnings.contains { $0.message.contains("./data becomes the volume shop_data-") })
        try await deploy(text)
        let mount = test.cluster.snapshot.all(Service.self).first?.spec.taskTemplate.containerSpec?.mounts?.first
        #expect(mount?.type == .volume && mount?.volumeOptions?.seed == VolumeSeed())
        #expect(try await plan(text).changes == [])
    }

    @Test func buildIsSkippedWithAWarning() async throws {
        let plan = try await plan(ComposeText(compose: Self.file("build: .")))
        #expect(plan.warnings.contains { $0.line == 2 && $0.message.contains("nothing is built") }, "\(plan.warnings)")
        #expect(plan.release?.stack.services.first?.build == nil)
    }

    @Test(arguments: [
        "env_file: PATH", "env_file: ../PATH", "label_file: PATH", "extends: {file: PATH, service: a}",
        "\ninclude: [PATH]", "secrets: [a]\nsecrets: {a: {file: PATH}}", "configs: [a]\nconfigs: {a: {file: PATH}}",
    ])
    func textCannotReadFilesOfTheManager(more: String) async throws {
        let folder = try TemporaryDirectory("plan")
        let path = folder.file("private")
        try Files.write(path, Array("A=1".utf8))
        let plan = try await plan(ComposeText(compose: Self.file(more.replacing("PATH", with: path))))
        #expect(plan.errors.first?.message.contains("does not exist") == true, "\(plan.errors)")
    }

    @Test func textCannotReadVariablesOfTheManager() async throws {
        try await deploy(ComposeText(compose: Self.file("environment: ['V=${PATH:-unset}']")))
        #expect(test.versions == ["web": "V=unset"])
    }

    @Test func tokenOfAnotherTeamGetsNeitherPlanNorText() async throws {
        let text = ComposeText(compose: Self.file())
        try await deploy(text)
        try await test.addToken("b")
        let path = EngineClient.releases(of: "shop") + ["1"]
        #expect(await #expect(throws: EngineError.self) { try await plan(text, as: "b") }?.status == 403)
        await #expect(throws: EngineError.self) { try await test.engine(as: "b").call(.get, path + ["compose"]) }
        #expect(try await test.engine().call(.get, path + ["compose"]) == Array(text.compose.utf8))
        #expect(try await test.engine().fetch(ReleaseSpec.self, path + ["spec"]).compose == nil)
    }

    @Test func damagedTextsAreReadOrRefused() async throws {
        let corpus = [Self.file("env_file: [a.env]\ninclude: [b.yaml]"), "compose.yaml:12: service web: refused"]
        let spice = ["../", "/", ":", ": ", "${", "-1", "\u{301}", "99999999999999999999"]
        try await Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 33)
            .feed(atLeast: 2_000) { bytes, _ in
                let text = String(decoding: bytes, as: UTF8.self)
                let stack = try? ComposeText(compose: text, files: ["a.env": text, "b.yaml": text]).definition(
                    of: "shop"
                ).stack
                #expect(text.utf8.reversed().starts(with: PlanMessage(placed: text).message.utf8.reversed()))
                return stack != nil
            }
    }
}
