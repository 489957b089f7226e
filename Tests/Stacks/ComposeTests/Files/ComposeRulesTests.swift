import DockerAPI
import Model
import Platform
import Testing

@testable import Compose

/// Rules that follow compose-go: merging, env files and the choice of files.
struct ComposeRulesTests {
    private func text(_ documents: String...) throws -> String {
        try ProjectFiles(["compose.yaml": documents.joined(separator: "\n---\n")]).project().text
    }

    @Test(arguments: [
        ("user: me", "user: null", "user: me"),
        ("command: [a]", "command: null", "command: null"),
        ("environment: {A: a}", "environment: [A]", "environment: [A]"),
        ("logging: {options: {a: b}}", "logging: {driver: local}", "logging: {options: {a: b}, driver: local}"),
        ("depends_on: {db: {condition: service_healthy}}", "depends_on: [db]", "depends_on: [db]"),
        ("ports: ['80:80']", "ports: ['0.0.0.0:80:80']", "ports: ['0.0.0.0:80:80']"),
        ("volumes: ['/a:/data/']", "volumes: ['/b:/data']", "volumes: ['/b:/data']"),
        ("tmpfs: '/run:size=1m'", "tmpfs: '/run:size=2m'", "tmpfs: '/run:size=2m'"),
        (
            "secrets: [a]", "secrets: [{source: b, target: /run/secrets/a}]",
            "secrets: [{source: b, target: /run/secrets/a}]"
        ),
        ("configs: [a]", "configs: [{source: b, target: /a}]", "configs: [{source: b, target: /a}]"),
        ("env_file: none.env", "env_file: {path: none.env, required: false}", ""),
        ("storage_opt: {a: b}", "storage_opt: {c: d}", "storage_opt: {a: b, c: d}"),
        ("gpus: [{driver: a}]", "gpus: [{driver: b}]", "gpus: [{driver: a}, {driver: b}]"),
        ("build: app", "build: {target: a}", "build: {context: app, target: a}"),
        ("build: {target: a}", "", "build: {target: a, context: .}"),
        ("user: me", "user: !reset", ""),
    ])
    func laterDocumentIsMergedOverEarlierOne(first: String, second: String, result: String) throws {
        func file(_ settings: String) -> String { "services:\n  db: {}\n  web:\n    image: a\n    \(settings)" }
        #expect(try text(file(first), file(second), "") == text(file(result)))
    }

    @Test func laterFileChoosesTheSubnets() throws {
        func file(_ pools: String) -> String { "networks: {a: {ipam: {config: [\(pools)]}}}" }
        let first = file("{subnet: 10.0.0.0/24, gateway: 10.0.0.1}, {subnet: 10.1.0.0/24}")
        #expect(
            try text(first, file("{subnet: 10.0.0.0/24, ip_range: 10.0.0.0/25}"))
                == text(file("{subnet: 10.0.0.0/24, gateway: 10.0.0.1, ip_range: 10.0.0.0/25}")))
    }

    @Test func buildWithoutContextUsesTheFolderOfItsProject() throws {
        let stack = try ProjectFiles([
            "compose.yaml": "include: [db/compose.yaml]\nservices:\n  web:\n    build:\n      dockerfile: Web",
            "db/compose.yaml": "services: {db: {build: {target: db}}}",
        ]).stack()
        #expect(stack["web"]?.build?.context == "/work" && stack["db"]?.build?.context == "/work/db")
        #expect(stack["web"]?.place == Place(file: "compose.yaml", line: 3))
    }

    @Test func envFilesSeeEarlierFilesAndTheServiceEnvironment() throws {
        let files = ProjectFiles(
            [
                "compose.yaml": "services: {web: {image: a, env_file: [a.env, b.env], environment: {HOST: db}}}",
                "a.env": "USER=ann\nKEPT=1\nSHADOWED=file",
                "b.env": "URL=$USER@$HOST/$SHADOWED\nKEPT\nUNSET",
            ], variables: ["SHADOWED": "shell"])
        #expect(
            try files.stack()["web"]?.spec.taskTemplate.containerSpec?.env == [
                "HOST=db", "KEPT=1", "SHADOWED=file", "URL=ann@db/shell", "USER=ann",
            ])
    }

    @Test func projectEnvFilesSeeEarlierOnes() throws {
        let files = ProjectFiles(["compose.yaml": "", "a.env": "A=1", "b.env": "B=${A}2\nA"])
        var request = Project.Request(files: ["compose.yaml"])
        request.environmentFiles = ["a.env", "b.env"]
        #expect(try Project(request, from: files.sources).variables == ["A": "1", "B": "12"])
    }

    @Test func secretTakesItsVariableFromTheEnvFile() throws {
        let text = "services: {web: {image: a, secrets: [key]}}\nsecrets: {key: {environment: KEY}}"
        let stack = try ProjectFiles(["compose.yaml": text, ".env": "KEY=word"]).stack()
        #expect(stack.files.first?.spec.data?.bytes == Array("word".utf8))
    }

    @Test func givenNameReplacesTheProjectNameOfTheEnvironment() throws {
        let files = ProjectFiles(
            ["compose.yaml": "name: $COMPOSE_PROJECT_NAME"], variables: ["COMPOSE_PROJECT_NAME": "other"])
        #expect(try files.project().name == "shop")
    }

    @Test func filesComeFromComposeFileOrTheFolder() throws {
        var files = ProjectFiles([
            "compose.yaml": "services: {a: {}}", "compose.override.yaml": "services: {b: {}}",
            "docker-compose.yml": "services: {c: {}}", "sub/d.yaml": "services: {d: {}}", "sub/.env": "A=sub\nB=sub",
        ])
        #expect(try files.project([]).services == ["a", "b"])
        #expect(
            try files.project([]).notices.map(\.description) == [
                "docker-compose.yml is ignored, because there is a compose.yaml too"
            ])
        files.files[".env"] = "COMPOSE_FILE=sub/d.yaml:compose.yaml\nA=top"
        let listed = try files.project([])
        #expect(listed.services == ["d", "a"] && listed.folder == "/work/sub")
        #expect(listed.variables["A"] == "top" && listed.variables["B"] == "sub")
        files.variables = ["COMPOSE_FILE": "compose.yaml;docker-compose.yml", "COMPOSE_PATH_SEPARATOR": ";"]
        #expect(try files.project([]).services == ["a", "c"])
        #expect(try files.project(["sub/d.yaml"]).services == ["d"])
        #expect(ProjectFiles([:]).problem([]).hasPrefix("there is no compose.yaml in this directory"))
    }

    @Test(arguments: ["1.10", "0755", "true", "null", "no", "1e3"])
    func printedStringsStayQuoted(value: String) throws {
        let text = "services: {web: {environment: {A: '\(value)', B: '$V', C: $V}, command: [x, '${U:-\(value)}']}}"
        let printed = try ProjectFiles(["compose.yaml": text], variables: ["V": value]).project().text
        for prefix in ["A:", "B:", "C:", "-"] { #expect(printed.contains("\(prefix) \"\(value)\"\n"), "\(printed)") }
    }

    @Test func publishedPortZeroIsChosenByTheManagers() throws {
        let stack = try ProjectFiles(["compose.yaml": "services: {web: {image: a, ports: ['0:80']}}"]).stack()
        #expect(stack["web"]?.spec.endpointSpec?.ports == [.init(targetPort: 80)])
    }

    @Test(arguments: [
        ("shop.test", ""), ("php7.4", ""), ("web.test", ""), ("web.1", "task 1 of the service web"),
        ("tasks.web", "all tasks of the service web"), ("web.shop_default", "the service web on the network"),
    ])
    func serviceNamesMayHaveDotsUnlessTheyClash(name: String, clash: String) {
        let problem = ProjectFiles(["compose.yaml": "services: {web: {image: a}, \(name): {image: a}}"]).problem()
        #expect(clash.isEmpty ? problem.isEmpty : problem.contains("\(name) also stands for \(clash)"), "\(problem)")
    }

    @Test(arguments: ["extends: base", "env_file: long.env"])
    func repetitionOfLongValuesIsLimited(setting: String) {
        let long = String(repeating: "x", count: 900_000)
        let services = (0..<100).map { "  s\($0): {\(setting)}\n" }.joined()
        // B is as long, and much quicker to parse than a literal value.
        let variables = "A=\(long.prefix(9000))\nB=" + String(repeating: "${A}", count: 100)
        let files = ProjectFiles([
            "compose.yaml": "services:\n  base: {image: a, user: \(long)}\n" + services, "long.env": variables,
        ])
        #expect(files.problem().contains("the project is larger than 64 MiB"))
    }

    @Test func equalNoticesAreSummarizedInOneLine() throws {
        let services = (1...6).map { "  s\($0): {image: a, attach: false, user: $U}\n" }.joined()
        let stack = try ProjectFiles(["compose.yaml": "services:\n" + services]).stack()
        #expect(
            Notice.summary(of: stack.notices) == [
                "compose.yaml:2: the variable U has no value, so it becomes empty "
                    + "(also compose.yaml:3, compose.yaml:4, compose.yaml:5 and 2 more)",
                "compose.yaml:2: service s1, attach: for 'docker compose up' only "
                    + "(also service s2, service s3, service s4 and 2 more)",
            ])
    }
}
