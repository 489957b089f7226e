import Compose
import Dockerfile
import Model
import Platform
import TestSupport
import Testing

@testable import Stacks

@Suite struct PushedVariableTests: PushedFiles {
    private var variables: [String: StackSettings.Variable] {
        var hidden = StackSettings.Variable("hunter2", isSecret: true)
        hidden.asVariable = true
        return [
            "API": .init("https://api.test", isSecret: false), "KEY": .init("sesame", isSecret: true), "PW": hidden,
        ]
    }

    /// The variables of the first service, with `secret:` before the values that come from secrets.
    private func environment(_ stack: Stack) -> [String] {
        let container = stack.services[0].spec.taskTemplate.containerSpec
        let hidden = (container?.secrets ?? []).compactMap { reference in
            let data = stack.files.first { $0.spec.name == reference.name }?.spec.data?.bytes ?? []
            return reference.file?.variable.map { "\($0)=secret:\(String(decoding: data, as: UTF8.self))" }
        }
        return ((container?.env ?? []) + hidden).sorted()
    }

    @Test func processGetsOnlyASecretOfTheNewFormAsAVariable() throws {
        let stack = try project(["Dockerfile": "FROM a"], variables: variables).stack
        #expect(
            environment(stack) == [
                "API=https://api.test", "KEY_FILE=/run/secrets/KEY", "PORT=8080", "PW=secret:hunter2",
            ])
    }

    @Test func valueThatContainsAHiddenSecretBecomesOne() throws {
        let text = """
            services:
              web: {image: a, environment: {URL: "db://app:${PW}@db", OLD: "${KEY}"}, secrets: [{source: key, env: TOKEN}]}
            secrets: {key: {environment: KEY}}
            """
        let stack = try project(["compose.yaml": text], variables: variables).stack
        #expect(environment(stack) == ["OLD=sesame", "TOKEN=secret:sesame", "URL=secret:db://app:hunter2@db"])
        #expect(stack.services[0].spec.taskTemplate.containerSpec?.secrets?.allSatisfy { $0.path == nil } == true)
    }

    @Test func variablesTakeThePlaceOfAnEnvFileThatIsNotInGit() throws {
        let pushed = try project(["compose.yaml": "services: {web: {image: a, env_file: .env}}"], variables: variables)
        #expect(environment(pushed.stack) == ["API=https://api.test", "KEY=secret:sesame", "PW=secret:hunter2"])
        #expect(pushed.replacedFiles == [".env"])
        #expect(
            refusal(["compose.yaml": "services: {web: {image: a, env_file: db.env}}"]).contains("db.env does not exist")
        )
    }

    @Test func buildGetsPlainVariablesAsArgumentsAndSecretsOnlyAsMounts() throws {
        let dockerfile =
            "\u{FEFF}FROM a\r\narg OTHER=1 \\\r\n # comment\r\n  API KEY\r\nRUN --mount=type=secret,id=PW,env=P make\r\n"
        let build = try project(["Dockerfile": dockerfile], variables: variables).stack.services[0].build
        #expect(
            build?.arguments == ["API": "https://api.test"] && build?.secrets == ["PW": .value(Array("hunter2".utf8))])
        let files = ["compose.yaml": "services: {web: {build: {context: ., args: [PW]}}}", "Dockerfile": "FROM a"]
        let error = #expect(throws: ComposeError.self) { try project(files, variables: variables) }
        #expect(error?.description.contains("the secret PW would stay in the image") == true)
    }

    @Test(
        arguments: [
            ("FROM nginx", [80], 80), ("FROM a", [22, 3000, 9100], 3000), ("FROM a\nEXPOSE 9000", [80, 9000], 9000),
            ("FROM a", [], 8080),
        ] as [(String, [UInt16], Int)])
    func portComesFromTheBuiltImage(dockerfile: String, exposed: [UInt16], port: Int) throws {
        let web = try project(["Dockerfile": dockerfile], exposedPorts: exposed).stack.services[0].spec
        #expect(web.labels?["martlet.route"] == "shop.apps.test:\(port)")
    }

    @Test func projectMayBeInAFolder() throws {
        let files = ["package.json": "{}", "apps/site/index.html": ""]
        #expect(try project(files) { $0.stack.folder = "apps/site" }.written?.language == .files)
        #expect(throws: (any Error).self) { try project(files) { $0.stack.folder = "apps/other" } }
    }

    @Test func damagedDockerfilesHaveAnOutline() async throws {
        let text = "FROM a\nARG A=1 \\\n B\nRUN --mount=type=secret,id=S make\nEXPOSE 80/tcp\n"
        try await Mutator([Array(text.utf8)], spice: [[92], [13], [0xCC, 0x81]], seed: 55).feed { bytes, _ in
            let port = (try? Dockerfile(bytes))?.firstPort
            #expect(port != 0)
            return port != nil
        }
    }
}
