import Compose
import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Stacks

/// A template as the stack `app` on the domain `app.example.com` gets it.
struct InstalledTemplate {
    static let route = "[[config.domains]]\nserviceName = 'web'\nport = 80\nhost = '${main_domain}'\n"

    let project: TemplateProject

    init(
        _ settings: String, _ compose: String = "services: {web: {image: a, env_file: .env}}",
        _ choose: (inout TemplateProject.Choices) -> Void = { _ in }
    ) throws {
        var choices = TemplateProject.Choices(stack: "app", variables: [:], at: Timestamp(seconds: 1_000))
        choices.defaultDomain = "app.example.com"
        choose(&choices)
        project = try TemplateProject(AppTemplate(.init(id: "app"), settings: settings, compose: compose), choices)
    }

    func stack() throws -> Stack {
        let folder = "/tmp/template-" + Identifier.random()
        try Files.createDirectories(folder)
        defer { try? Files.remove(folder) }
        let settings = PushSettings(stack: StackSettings(of: "app", at: .zero), cluster: GitSettings(at: .zero))
        return try ProjectBundle(project).definition(in: folder, settings, variables: project.variables)
            .stack
    }
}

@Suite struct TemplateProjectTests {
    private static let generated = """
        [variables]
        main_domain = "${domain}"
        password = "${password:20}"
        key = "${base64:32}"
        claims = '{"role":"anon"}'
        token = "${jwt:password:claims}"
        [config]
        env = ["# note", "", "A=${password}", "B='${key}'", "C=x-${hash:5}", "D=${token}", "E=${uuid}", "F=${A}/${NONE:-d}"]

        """ + InstalledTemplate.route

    @Test(arguments: [("imago:\n      - b", 7), ("ports:\n\n      - '1:x'", 9)])
    func errorNamesTheLineOfTheTemplate(setting: String, line: Int) throws {
        let template = try InstalledTemplate(
            "", "version: '3'\n# note\nservices:\n  web:\n    image: a\n\n    \(setting)\n")
        let error = #expect(throws: (any Error).self) { try template.stack() }
        #expect(error.map { "\($0)".hasPrefix("docker-compose.yml:\(line): ") } == true)
    }

    @Test(arguments: [
        ("values = [1, 'a*']", "1", true), ("values = [1, 'a*']", "abc", true), ("values = [1, 'a*']", "11", false),
        ("min_size = '1k'", "1024", true), ("min_size = '1k'", "1023", false), ("min_size = '0'", "much", false),
    ])
    func variableIsComparedWithItsAllowedValues(rule: String, value: String, isAllowed: Bool) throws {
        let installed = try InstalledTemplate("[variables]\nv = ''\n[allowed.v]\ndescription = 'good'\n\(rule)") {
            $0.variables["v"] = .init(value, isSecret: false)
        }
        #expect(installed.project.invalidValues == (isAllowed ? [] : ["the variable v must be good"]))
    }

    @Test(arguments: [
        "v = 1", "v = {values = [1]}", "w = {description = 'd'}", "v = {description = 'd', value = [1]}",
        "v = {description = 'd', values = 1}", "v = {description = 'd', values = ['[']}",
        "v = {description = 'd', values = []}", "v = {description = 'd', min_size = 'big'}",
    ])
    func invalidAllowedValuesAreRefused(entry: String) {
        let error = #expect(throws: ComposeError.self) {
            try InstalledTemplate("[variables]\nv = 1\n[allowed]\n\(entry)")
        }
        #expect(error.map { "\($0)".contains("allowed.") } == true)
    }

    @Test func generatedValuesAreSecretsAndStayTheSame() throws {
        let first = try InstalledTemplate(Self.generated).project
        let values = first.environment
        #expect(["A", "B", "C", "E"].map { values[$0]?.count } == [20, 44, 7, 36])
        #expect(values["F"] == "\(values["A"] ?? "")/d")
        #expect(first.newSecrets == ["C_1", "E", "key", "password", "token"])
        let parts = try #require(values["D"]).split(byte: ".").map(String.init)
        #expect(Base64URL.bytes(parts[1]) == Array(#"{"role":"anon"}"#.utf8))
        let signature = Digest.hmacSHA256(
            key: Array((values["A"] ?? "").utf8), message: Array("\(parts[0]).\(parts[1])".utf8))
        #expect(Base64URL.bytes(parts[2]) == signature)
        let second = try InstalledTemplate(Self.generated) { $0.variables = first.variables }.project
        #expect(second.files == first.files && second.variables == first.variables && second.newSecrets.isEmpty)
        #expect(try InstalledTemplate(Self.generated).project.environment["A"] != values["A"])
    }

    @Test func usersValuesStayText() throws {
        let text = "a\"b'c $HOME ${password} \\n\n# é"
        let installed = try InstalledTemplate("[config.env]\nA = 'x'") {
            $0.variables = ["A": .init(text, isSecret: false)]
        }
        #expect(try installed.stack().services[0].spec.taskTemplate.containerSpec?.env == ["A=" + text])
    }

    @Test(arguments: ["{MODE: http, OTHER: a}", "[MODE=http, OTHER=a]"])
    func usersValueReplacesAFixedOneOfTheComposeFile(environment: String) throws {
        let installed = try InstalledTemplate("", "services: {web: {image: a, environment: \(environment)}}") {
            $0.variables = ["MODE": .init("https", isSecret: false)]
        }
        #expect(try installed.stack().services[0].spec.taskTemplate.containerSpec?.env == ["MODE=https", "OTHER=a"])
    }

    @Test func variableAndSettingThatNameEachOtherGetTheDefault() throws {
        let installed = try InstalledTemplate("[variables]\nuid = '${UID:-1000}'\n[config.env]\nUID = '${uid}'")
        #expect(installed.project.environment == ["UID": "1000"])
    }

    @Test func tokenWithoutAKeyCannotBeGuessed() throws {
        let settings = "[variables]\nsecret = '${jwt:secret}'\n[config.env]\nA = '${secret}'"
        #expect(try InstalledTemplate(settings).project.environment != InstalledTemplate(settings).project.environment)
    }

    @Test func constantPasswordsSurviveANewerTemplate() throws {
        let first = try InstalledTemplate("[config.env]\nDB_PASSWORD = 'old'\nVERSION = 'v1'").project
        let newer = try InstalledTemplate("[config.env]\nDB_PASSWORD = '${password}'\nVERSION = 'v2'") {
            $0.variables = first.variables
        }
        #expect(newer.project.environment == ["DB_PASSWORD": "old", "VERSION": "v2"])
    }

    @Test(arguments: [
        ("http://${main_domain}", "https://app.example.com:8443"),
        ("ws://${main_domain}:80/a", "wss://app.example.com:8443/a"),
        ("https://${main_domain}", "https://app.example.com:8443"),
        ("http://${main_domain}:9000", "http://app.example.com:9000"),
        ("http://web:80,http://${main_domain}.other", "http://web:80,http://app.example.com.other"),
    ])
    func addressesOfItsOwnHostsUseHTTPS(text: String, expected: String) throws {
        let compose =
            "services: {web: {image: a, environment: {URL: '\(text.replacing("main_domain", with: "HOST:-x"))', SAME: $SAME}}}"
        let settings =
            "[variables]\nmain_domain = '${domain}'\n[config.env]\nHOST = '${main_domain}'\nSAME = '\(text)'\n"
        let stack = try InstalledTemplate(settings + InstalledTemplate.route, compose) { $0.httpsPort = 8443 }.stack()
        #expect(
            stack.services[0].spec.taskTemplate.containerSpec?.env?.sorted() == ["SAME=" + expected, "URL=" + expected])
    }

    @Test func templateCannotChooseHosts() throws {
        let domain = { (port: Int, host: String) in
            "[[config.domains]]\nserviceName = 'web'\nport = \(port)\nhost = '\(host)'\n"
        }
        let settings =
            "[variables]\nfixed = 'bank.example'\napi_domain = '${domain}'\n" + domain(80, "${fixed}")
            + domain(81, "${api_domain}")
            + domain(82, "mail.example") + domain(83, "a.${fixed}")
        #expect(
            try InstalledTemplate(settings).project.addresses
                == ["app", "app-api", "app-web-82", "a.app"].map { "https://\($0).example.com" })
        #expect(throws: ComposeError.self) {
            try InstalledTemplate("[variables]\nd = '${domain}'\n" + domain(80, "bank.example,${d}"))
        }
    }

    @Test func reachBeyondTheStackIsListed() throws {
        let compose = """
            services:
              web:
                image: a
                ports: ["80", "5432", "8080:80", "2222:22"]
                volumes: ["/var/run/docker.sock:/s", "../../../etc:/e", "shared:/d", "/etc/timezone:/etc/timezone:ro"]
                labels: ["traefik.http.routers.a.rule=Host(`bank.example`)", "martlet.routes.x=bank.example:80"]
              root: {image: a, privileged: true, network_mode: host}
            volumes: {shared: {external: true, name: other_data}}
            """
        let installed = try InstalledTemplate(
            "[variables]\nmain_domain = '${domain}'\n" + InstalledTemplate.route, compose)
        let stack = try installed.stack()
        #expect(
            TemplateReach.requests(of: stack, chosen: installed.project.labels) == [
                "root uses the node's network", "root uses the node's devices, namespaces or privileges",
                "web uses the node's path /var/run/docker.sock", "web opens port 2222 for its 22/tcp",
                "web has the label martlet.routes.x=bank.example:80",
            ])
        #expect(stack.services[0].spec.taskTemplate.containerSpec?.mounts?.last?.source == "app_shared")
    }

    @Test(arguments: [
        "services: {web: {image: a, env_file: /etc/passwd}}",
        "services: {web: {extends: {file: /etc/passwd, service: a}}}",
        "services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {file: ../../../etc/passwd}}",
        "services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {environment: PATH}}",
        "services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {external: true}}", "services: {web: {build: /etc}}",
        "include: [/etc/passwd]\nservices: {web: {image: a}}",
    ])
    func templateReadsNothingOutsideOfItself(compose: String) {
        #expect(throws: (any Error).self) { try InstalledTemplate("", compose).stack() }
    }

    @Test(arguments: [
        "[[config.mounts]]\nfilePath = '../x'\ncontent = ''",
        "[variables]\na = '${b}'\nb = '${a}'\n[config.env]\nA = '${a}'",
        "[config.env]\nA = '${password:99999999}'",
        "[variables]\n" + (0..<18).map { "v\($0) = '${v\($0 + 1)}${v\($0 + 1)}${v\($0 + 1)}'\n" }.joined()
            + "[config.env]\nA = '${v0}'",
    ])
    func settingsBeyondTheLimitsAreRefused(settings: String) {
        #expect(throws: ComposeError.self) { try InstalledTemplate(settings) }
    }

    @Test func damagedTemplatesGiveAProjectOrAnError() async throws {
        let compose =
            "services:\n  web:\n    image: a\n    ports: ['80']\n    volumes: ['../files/a:/a:ro']\n    command: http://${A}:80\n"
        let spice = ["${", "}", "${domain}", "${jwt:", "://", "../", ":", "\n", "é", "[]", "{}"].map { Array($0.utf8) }
        for (text, isSettings) in [(Self.generated, true), (compose, false)] {
            try await Mutator([Array(text.utf8)], spice: spice, seed: 1).feed(atLeast: 1_000) { bytes, _ in
                let damaged = String(decoding: bytes, as: UTF8.self)
                let installed = try? InstalledTemplate(
                    isSettings ? damaged : Self.generated, isSettings ? compose : damaged)
                #expect(installed?.project.files.keys.contains { $0.split(byte: "/").contains("..") } != true)
                return installed != nil
            }
        }
    }

    @Test func linksDoNotLeadOutOfATemplatesFolder() throws {
        let folder = "/tmp/templates-" + Identifier.random()
        defer { try? Files.remove(folder) }
        try ProjectBundle(texts: ["a/template.toml": "", "a/meta.json": #"{"logo": "../x.png"}"#, "x.png": "private"])
            .write(to: folder)
        try #require(symlink(folder + "/x.png", folder + "/a/docker-compose.yml") == 0)
        let templates = try TemplateFolder(at: folder)
        #expect(try templates.summaries().map(\.id) == ["a"] && templates.logo(of: "a") == nil)
        for id in ["a", "../a", "."] { #expect(throws: (any Error).self) { try templates.template(id) } }
    }

    @Test func managerRunsOnlyListedCommandsAndOptions() throws {
        let install = StackCommand(command: "app install", options: ["--domain=a.test"], arguments: ["x"])
        #expect(
            try install.words(for: "s", isPlan: true).joined(separator: " ")
                == "app install --env-file=- --name s --plan --domain=a.test -- x")
        let refused = [
            StackCommand(command: "stack config"),
            StackCommand(command: "stack deploy", options: ["--compose-file=/etc/shadow"]),
            StackCommand(command: "stack rm", arguments: ["other"]),
            StackCommand(command: "stack stop", options: ["-H", "tcp://x"]),
            StackCommand(command: "app install", options: ["--domain"], arguments: ["--templates=/", "x"]),
        ]
        for command in refused { #expect(throws: (any Error).self) { try command.words(for: "s", isPlan: false) } }
        #expect(throws: (any Error).self) { try StackCommand(command: "stack stop").words(for: "s", isPlan: true) }
    }

    @Test(arguments: [false, true]) func routerForTCPBecomesARouteToAgreeToUnlessItNeedsTLS(hasTLS: Bool) throws {
        let installed = try InstalledTemplate(
            "",
            """
            services:
              web:
                image: a
                labels:
                  - traefik.tcp.routers.a.rule=HostSNI(`*`)
                  - traefik.tcp.routers.a.entrypoints=mqtt
                  - traefik.tcp.routers.a.tls=\(hasTLS)
                  - traefik.tcp.services.a.loadbalancer.server.port=1883
            """)
        let requests = TemplateReach.requests(of: try installed.stack(), chosen: installed.project.labels)
        #expect(requests == (hasTLS ? [] : ["web has the label martlet.routes.tcp-1883=1883:1883/tcp"]))
        #expect(installed.project.warnings.count == (hasTLS ? 1 : 0))
    }
}
