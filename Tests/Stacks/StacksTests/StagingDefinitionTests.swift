import Model
import Platform
import Testing

@testable import Compose
@testable import Stacks

@Suite struct StagingDefinitionTests: PushedFiles {
    private static let file = """
        services:
          web:
            build: {context: ., args: ["API=${API:-none}", FLAVOR]}
            environment: {MODE: "${MODE:-live}"}
            labels: {martlet.route: "shop.test:80"}
          db: {image: "postgres:17", networks: [back]}
          mailer: {image: mail, deploy: {mode: replicated-job, labels: {martlet.schedule: "0 0 * * *"}}}
        networks: {back: {internal: true}}
        """

    private func staged(
        _ more: [String: String] = [:], variables: [String: String] = [:],
        _ change: (inout StackSettings.Staging) -> Void = { _ in }
    ) throws -> Stack {
        let files = ["compose.yaml": Self.file, "Dockerfile": "FROM app\nARG LEVEL\n"].merging(more) { $1 }
        return try project(files, variables: variables.mapValues { .init($0, isSecret: false) }) { settings in
            var staging = StackSettings.Staging(of: "live")
            staging.host = "staging.test"
            change(&staging)
            settings.stack.staging = staging
        }.stack
    }

    private func record(_ stack: Stack) throws -> StagingBuilds.Record {
        try #require(StagingBuilds.Record(label: try stack.stagingBuilds?.labels(in: stack)["shop-web:latest"]))
    }

    @Test func stagingFileIsReadOnlyForAStagingStack() throws {
        let extra = ["compose.staging.yaml": "services: {web: {environment: {MODE: test}}}"]
        let plain = try project(extra.merging(["compose.yaml": Self.file, "Dockerfile": "FROM app"]) { $1 }).stack
        #expect(try staged(extra).services[0].spec.taskTemplate.containerSpec?.env?.contains("MODE=test") == true)
        #expect(plain.services[0].spec.taskTemplate.containerSpec?.env == ["MODE=live"])
    }

    @Test func outboundAccessSkipsServicesOnInternalNetworks() throws {
        let stack = try staged { $0.allowsOutbound = true }
        #expect(stack.networks.filter { !$0.isInternal }.map(\.name) == ["shop_martlet-outbound"])
        let open = stack.services.filter { $0.spec.attachedNetworks.contains { $0.target == "shop_martlet-outbound" } }
        #expect(open.map(\.key) == ["web", "mailer"])
    }

    @Test func refreshTakesAwayRoutesSchedulesAndOutboundAccess() throws {
        let stack = try staged { staging in
            staging.allowsOutbound = true
            staging.refreshID = "first"
        }
        #expect(stack.networks.map(\.isInternal) == [true, true])
        #expect(stack.services.compactMap { $0.spec.labels?["martlet.route"] } == [])
        #expect(stack.services.filter { $0.spec.isStopped }.map(\.key) == ["mailer"])
    }

    @Test func envFilesOfProductionAreNeitherReadNorKept() throws {
        let files = [
            "/work/main.yaml":
                "services: {web: {image: app, env_file: [.env, db.env], environment: {A: '${KEY:-none}'}}}",
            "/work/compose.staging.yaml": "services: {web: {env_file: own.env}}",
            "/work/.env": "COMPOSE_FILE=main.yaml\nKEY=real-key\n", "/work/db.env": "DB=real-password\n",
            "/work/own.env": "OWN=1\n",
        ]
        var sources = ProjectSources(
            folder: "/work", variable: { _ in nil }, read: { path, _ in files[path].map { Array($0.utf8) } })
        sources.variablesInPlaceOf = { _ in ["STORED": "1"] }
        var request = Project.Request(files: [], name: "copy")
        request.isStaging = true
        request.ignoresEnvFiles = true
        let project = try Project(request, from: sources)
        let environment = try Stack("copy", of: project, from: sources).services[0].spec.taskTemplate.containerSpec?.env
        #expect(environment?.sorted() == ["A=none", "OWN=1", "STORED=1"])
        let kept = try #require(project.inputs).files.values.map { String(decoding: $0.bytes, as: UTF8.self) }
        #expect(!kept.joined().contains("real"))
    }

    @Test(
        arguments: [
            (["API": "a", "MODE": "other"], []), (["API": "b"], ["API"]), ([:], ["API"]),
            (["API": "a", "FLAVOR": "x", "LEVEL": "1"], ["FLAVOR", "LEVEL"]),
        ] as [([String: String], [String])])
    func onlyVariablesOfTheBuildAreCompared(production: [String: String], differing: [String]) throws {
        #expect(try record(staged(variables: ["API": "a", "MODE": "test"])).differences(from: production) == differing)
    }

    @Test func buildThatTheStagingFileChangesIsMarked() throws {
        #expect(try !record(staged()).isChangedForStaging)
        #expect(
            try record(staged(["compose.staging.yaml": "services: {web: {build: {target: dev}}}"])).isChangedForStaging)
    }
}
