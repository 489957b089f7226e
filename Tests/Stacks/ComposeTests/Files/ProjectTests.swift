import Model
import Testing

@testable import Compose

/// Several files as one project. Scenarios are those of scenarios.md, Compose files.
struct ProjectTests {
    private func ports(_ stack: Stack) -> [String] {
        (stack["web"]?.spec.endpointSpec?.ports ?? []).map { "\($0.publishedPort ?? 0):\($0.targetPort)" }
    }

    /// Scenario 2.
    @Test func listsOfSeveralFilesAreMerged() throws {
        let base = """
            services:
              web:
                image: web:1
                command: [one, two]
                ports: ["8000:80", "9000:90"]
                volumes: ["a:/data", "b:/other"]
                dns: 1.1.1.1
                environment: {A: "1", B: "1"}
            volumes: {a: , b: , c: }
            """
        let override = """
            services:
              web:
                command: three
                ports: ["8001:80", "9000:90"]
                volumes: ["c:/data"]
                dns: [8.8.8.8]
                environment: ["B=2"]
            """
        let stack = try ProjectFiles(["a.yaml": base, "b.yaml": override]).stack(["a.yaml", "b.yaml"])
        #expect(ports(stack) == ["8000:80", "9000:90", "8001:80"])
        let container = try #require(stack["web"]?.spec.taskTemplate.containerSpec)
        #expect(container.args == ["three"])
        #expect(container.mounts?.map(\.source) == ["shop_c", "shop_b"])
        #expect(container.dnsConfig?.nameservers == ["1.1.1.1", "8.8.8.8"])
        #expect(container.env == ["A=1", "B=2"])
        for (tag, expected) in [("!override", ["8001:80"]), ("!reset", [])] {
            let changed = "services:\n  web:\n    ports: \(tag) [\"8001:80\"]"
            #expect(
                ports(try ProjectFiles(["a.yaml": base, "b.yaml": changed]).stack(["a.yaml", "b.yaml"])) == expected)
        }
    }

    @Test func aResetKeyIsGone() throws {
        let base = "services: {web: {image: a, build: ., user: me, labels: {a: b}}}"
        let override = "services: {web: {build: !reset null, user: !reset , labels: {a: !reset }}}"
        let stack = try ProjectFiles(["a.yaml": base, "b.yaml": override]).stack(["a.yaml", "b.yaml"])
        let web = try #require(stack["web"])
        #expect(web.build == nil)
        #expect(web.spec.taskTemplate.containerSpec?.user == nil)
        #expect(web.spec.taskTemplate.containerSpec?.labels == [Stack.nameLabel: "shop"])
    }

    @Test func optionsOfAnotherLogDriverAreDropped() throws {
        let base = "services: {web: {image: a, logging: {driver: syslog, options: {tag: x}}}}"
        func logging(_ text: String) throws -> LogDriver? {
            try ProjectFiles(["a.yaml": base, "b.yaml": "services: {web: {logging: \(text)}}"]).stack([
                "a.yaml", "b.yaml",
            ])[
                "web"]?.spec.taskTemplate.logDriver
        }
        #expect(try logging("{driver: local}") == LogDriver(name: "local"))
        #expect(try logging("{options: {mode: y}}") == LogDriver(name: "syslog", options: ["tag": "x", "mode": "y"]))
    }

    /// Scenarios 4 and 5.
    @Test func variablesComeFromTheEnvironmentAndFromTheFile() throws {
        let text = """
            services:
              web:
                image: "web:${TAG:?name a tag}"
                ports: [2122:22, "${PORT}:80"]
                environment: {DEBUG: On, QUIET: true, KEPT: $$HOME, FROM: }
                deploy: {replicas: "${COUNT:-3}"}
                labels: {$TAG: x}
            """
        var files = ProjectFiles(
            ["compose.yaml": text, ".env": "PORT=81\nTAG=1"], variables: ["TAG": "2", "FROM": "y"])
        let stack = try files.stack()
        let web = try #require(stack["web"])
        #expect(web.spec.taskTemplate.containerSpec?.image == "web:2")
        #expect(ports(stack) == ["2122:22", "81:80"])
        #expect(web.spec.taskTemplate.containerSpec?.env == ["DEBUG=On", "FROM=y", "KEPT=$HOME", "QUIET=true"])
        #expect(web.spec.taskTemplate.containerSpec?.labels?["$TAG"] == "x")
        #expect(web.spec.mode == .replicated(3))
        #expect(stack.notices.isEmpty)
        files = ProjectFiles(["compose.yaml": text])
        #expect(files.problem() == "compose.yaml:3: the variable TAG must have a value: name a tag")
    }

    /// Scenario 6.
    @Test func aServiceCannotNeedOneThatIsOff() throws {
        let text = """
            services:
              web:
                image: a
                depends_on:
                  debugger:
                    condition: service_started
              debugger: {image: b, profiles: [debug]}
            """
        let files = ProjectFiles(["compose.yaml": text])
        #expect(
            files.problem()
                == "compose.yaml:5: the service web depends on debugger, which is off. Its profile is debug, see --profile"
        )
        #expect(try files.stack(profiles: ["debug"]).services.map(\.key) == ["debugger", "web"])
        let optional = text.replacing("service_started", with: "service_started\n        required: false")
        #expect(try ProjectFiles(["compose.yaml": optional]).stack().services.map(\.key) == ["web"])
        let listed = ProjectFiles(["compose.yaml": text], variables: ["COMPOSE_PROFILES": "other,debug"])
        #expect(try listed.stack().services.count == 2)
    }

    /// Scenario 8.
    @Test func pathsBeginAtTheFolderOfTheirFile() throws {
        let files = ProjectFiles([
            "compose.yaml": """
            include: [parts/db/compose.yaml]
            services:
              web:
                extends: {file: common/base.yaml, service: base}
                volumes: ["./own:/own"]
            """,
            "common/base.yaml": """
            services:
              base:
                extends: {file: ../deeper/root.yaml, service: root}
                env_file: web.env
                volumes: ["./data:/data"]
            """,
            "common/web.env": "A=1",
            "deeper/root.yaml": "services: {root: {image: \"web:$TAG\", volumes: [\".:/root\"]}}",
            "parts/db/compose.yaml": "services: {db: {image: \"db:$TAG\", env_file: [db.env]}}",
            "parts/db/db.env": "B=2", "parts/db/.env": "TAG=5", ".env": "TAG=7",
        ])
        let stack = try files.stack()
        let web = try #require(stack["web"]?.spec.taskTemplate.containerSpec)
        #expect(web.image == "web:7")
        #expect(web.mounts?.map(\.source) == ["/work/deeper", "/work/common/data", "/work/own"])
        #expect(web.env == ["A=1"])
        // The project's own variables count more than those of what it includes.
        #expect(stack["db"]?.spec.taskTemplate.containerSpec?.image == "db:7")
        #expect(stack["db"]?.spec.taskTemplate.containerSpec?.env == ["B=2"])
    }

    /// Scenario 9.
    @Test func includingFileOverridesIncludedServices() throws {
        var files = ProjectFiles([
            "compose.yaml": "include: [a/x.yaml, b/y.yaml]\nservices: {db: {environment: {A: mine}}}",
            "a/x.yaml": "include: [../common.yaml]\nservices: {db: {image: db, environment: {A: theirs, B: b}}}",
            "b/y.yaml": "include: [../common.yaml]",
            "common.yaml": "services: {log: {image: log}}",
        ])
        let stack = try files.stack()
        #expect(Set(stack.services.map(\.key)) == ["db", "log"])
        #expect(stack["db"]?.spec.taskTemplate.containerSpec?.env == ["A=mine", "B=b"])
        files.files["b/y.yaml"] = "services:\n  db: {image: other}"
        #expect(
            files.problem() == "b/y.yaml:2: services.db is defined differently in a/x.yaml:2, which is included too")
    }

    /// Scenario 10.
    @Test func mergeKeysTakeSeveralMappings() throws {
        let text = """
            x-a: &a {environment: {A: "1"}, ports: ["1:1"]}
            x-b: &b {user: me}
            services:
              web:
                <<: [*a, *b]
                image: a
                ports: ["2:2"]
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        #expect(stack["web"]?.spec.taskTemplate.containerSpec?.env == ["A=1"])
        #expect(stack["web"]?.spec.taskTemplate.containerSpec?.user == "me")
        #expect(ports(stack) == ["2:2"])
        let twice = text.replacing("<<: [*a, *b]", with: "<<: *a\n    <<: *b")
        #expect(ProjectFiles(["compose.yaml": twice]).problem().hasPrefix("compose.yaml:6: a second <<"))
        let other = ProjectFiles(["compose.yaml": text, "b.yaml": "services:\n  web: *a"])
        #expect(other.problem(["compose.yaml", "b.yaml"]).hasPrefix("b.yaml:2: "))
        #expect(other.problem(["compose.yaml", "b.yaml"]).hasSuffix("Use 'extends' instead"))
    }

    @Test(arguments: [
        ("services:\n  web:\n    imge: a", "compose.yaml:3: unknown key services.web.imge. Did you mean image?"),
        ("services: [a]", "compose.yaml:1: services must be a mapping"),
        ("services:\n  web:\n    image: [a]", "compose.yaml:3: services.web.image must be one value, not a list"),
        ("services: {web: {extends: web}}", "compose.yaml:1: the service web extends itself"),
        ("services: {web: {extends: db}}", "compose.yaml:1: compose.yaml has no service db to extend"),
        ("include: [compose.yaml]", "compose.yaml:1: compose.yaml includes itself"),
        ("include: [b.yaml]", "compose.yaml:1: the file b.yaml does not exist"),
        ("services:\n  web:\n    env_file: x.env\n    image: a", "compose.yaml:3: the file x.env does not exist"),
        ("a: b: c", "compose.yaml:1: mapping values are not allowed in this context"),
        (
            "services: {web: {image: a, command: \"it's\"}}",
            "compose.yaml:1: services.web.command: a quote is not closed"
        ),
        (
            "services: {web: {image: a, depends_on: [web]}}",
            "compose.yaml:1: services depend on each other in a cycle: web"
        ),
    ])
    func errorsNameFileAndLine(text: String, problem: String) {
        #expect(ProjectFiles(["compose.yaml": text]).problem() == problem)
    }

    @Test func filesThatIncludeEachOtherAreLimited() {
        var files = ["compose.yaml": "include: [f0.yaml]"]
        for index in 0..<40 {
            files["f\(index).yaml"] = "include: [f\(index + 1).yaml, {path: f\(index + 1).yaml, project_directory: .}]"
        }
        #expect(ProjectFiles(files).problem().contains("more than"))
        files["f20.yaml"] = "services: {a: {image: a}}"
        #expect(ProjectFiles(files).problem().contains("at most 1000 files"))
    }

    /// Scenario 14: what is printed can be deployed again.
    @Test func thePrintedProjectIsTheSame() throws {
        let text = """
            name: other
            services:
              web:
                image: web:1
                command: sh -c 'echo $$HOME'
                init: true
                env_file: web.env
                ports: ["8080:80", {target: 90, mode: host}]
                volumes: [".:/x:ro", "data:/data"]
                secrets: [{source: key, mode: 0440}]
                healthcheck: {test: "exit 0", interval: 5s}
                depends_on: [db]
                x-note: {a: [b]}
              db: {image: "db:1", networks: {back: {aliases: [database]}}}
            networks: {back: {internal: true}, default: }
            volumes: {data: }
            secrets: {key: {content: "a: $$b\\n"}}
            x-more: 1
            """
        var files = ProjectFiles(["compose.yaml": text, "web.env": "A='$b'\nNO=no\nN=1e3"])
        let first = try files.stack()
        files.files["again.yaml"] = try files.project().text
        let second = try files.stack(["again.yaml"])
        #expect(second.services.map(\.spec) == first.services.map(\.spec))
        #expect(second.networks == first.networks)
        #expect(second.files == first.files)
        #expect(first.notices.isEmpty)
    }
}
