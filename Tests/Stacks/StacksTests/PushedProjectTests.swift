import Compose
import Model
import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import Stacks

@Suite struct PushedProjectTests: PushedFiles {
    @Test(arguments: [
        (["index.php", "package.json"], Language.php), (["public/index.php"], .php), (["go.mod", "package.json"], .go),
        (["Gemfile", "config.ru"], .ruby),
        (["requirements.txt", "app.py", "package.json"], .python), (["package.json", "index.html"], .node),
        (["index.html"], .files),
    ])
    func theLanguageIsKnownByItsFiles(names: [String], language: Language) throws {
        let project = try project(Dictionary(uniqueKeysWithValues: names.map { ($0, "") }))
        let web = try #require(project.stack.services.first)
        #expect(project.written?.language == language && web.build?.dockerfileText == project.written?.dockerfile)
        #expect(web.spec.labels?["martlet.route"] == "shop.apps.test:8080" && web.spec.labels?["team"] == "red")
    }

    @Test func aRepositoryWithoutACommandSaysWhatToAdd() {
        #expect(refusal(["requirements.txt": ""]).contains("Add a Procfile"))
        #expect(refusal(["README": ""]).contains("its language is unknown"))
    }

    @Test func processesShareTheImageAndFollowTheRelease() throws {
        let stack = try project(
            [
                "Dockerfile": "FROM a\nEXPOSE 1\nFROM b\nexpose 3000/tcp 9",
                "Procfile": "web: serve $PORT \"é😀\"\nrelease: migrate", ".env": "no variables",
            ],
            variables: ["A": .init("${B} $$ 'x'\ny", isSecret: false), "KEY": .init("word", isSecret: true)],
            domain: nil
        ).stack
        #expect(stack.services.map(\.key) == ["release", "web"] && stack.oneImage && stack.rollsBack)
        let (web, container) = (stack.services[1], try #require(stack.services[1].spec.taskTemplate.containerSpec))
        #expect(
            web.dependencies == ["release": .completed] && web.spec.endpointSpec?.ports?.map(\.targetPort) == [3000])
        #expect(container.args == ["/bin/sh", "-c", "serve $PORT \"é😀\""])
        #expect(container.env?.sorted() == ["A=${B} $$ 'x'\ny", "KEY_FILE=/run/secrets/KEY", "PORT=3000"])
        #expect(stack.files.map { $0.spec.data?.bytes } == [Array("word".utf8)])
    }

    @Test(arguments: [
        "env_file: /etc/passwd", "env_file: ../x", "label_file: /etc/passwd",
        "extends: {file: /etc/passwd, service: a}", "build: /etc",
        "build: {context: ., dockerfile: /etc/passwd}", "build: 'https://git.example/a.git'",
        "build: {context: ., secrets: [s]}",
        "secrets: [t]", "volumes: ['../data:/data']", "volumes: ['../../../../..:/host:ro']",
        "volumes: ['~/.ssh:/keys:ro']",
    ])
    func nothingOutsideOfTheRepositoryIsRead(setting: String) {
        let text =
            "services: {web: {image: web, \(setting)}}\nsecrets: {s: {environment: PATH}, t: {file: /etc/passwd}}"
        #expect(refusal(["compose.yaml": text, "Dockerfile": "", "data/x": ""]).contains("repository"))
    }

    @Test(
        arguments: [
            ("web: {image: a}, db: {image: a, ports: ['5432:5432']}", "shop.apps.test"),
            ("app: {image: a, ports: ['80:3000']}", "shop.apps.test:3000"),
            ("web: {image: a, ports: ['127.0.0.1:80:80']}", nil),
            ("web: {image: a}, b: {image: a, labels: {martlet.route: b.test}}", "b.test"),
        ] as [(String, String?)])
    func onlyAStackWithoutRoutesGetsOne(services: String, route: String?) throws {
        let stack = try project(["compose.yaml": "services: {\(services)}"]).stack
        #expect(stack.services.compactMap { $0.spec.labels?["martlet.route"] } == [route].compactMap(\.self))
    }

    @Test func aPreviewSharesNothingWithItsStack() throws {
        let text = """
            services:
              web:
                {image: "shop/web:1", build: ., ports: ["80:80"], secrets: [key], networks: [common], volumes: ["data:/data", "nfs:/share"],
                 labels: {martlet.route: "shop.example:80,other.example:81", martlet.route.redirect-from: www.shop.example,
                          martlet.routes.admin: "shop.example/admin:80", martlet.routes.admin.allow: 192.0.2.0/24}}
              worker: {image: "shop/web:1", networks: [common]}
            secrets: {key: {external: true}}
            networks: {common: {external: true}}
            volumes: {data: {external: true}, nfs: {driver_opts: {type: nfs, device: ":/share"}}}
            """
        let stack = try project(["compose.yaml": text, "Dockerfile": ""], isPreview: true).stack
        let (web, container) = (stack.services[0].spec, try #require(stack.services[0].spec.taskTemplate.containerSpec))
        #expect(stack.files.isEmpty && container.secrets?.isEmpty != false && web.endpointSpec?.ports == nil)
        #expect(
            stack.networks.map(\.name) == ["pr_common"] && !stack.networks[0].isExternal
                && web.attachedNetworks.map(\.target) == ["pr_common"])
        #expect(
            container.mounts?.map(\.source) == ["pr_data", "pr_nfs"]
                && container.mounts?.allSatisfy { $0.volumeOptions?.driverConfig == nil } == true)
        #expect(stack.oneImage && container.image == "pr-web" && stack.services[0].build?.names == ["pr-web:latest"])
        #expect(
            web.labels?.filter { $0.key.hasPrefix("martlet.route") } == [
                "martlet.route": "pr.apps.test:80,pr-other.apps.test:81",
                "martlet.routes.admin": "pr.apps.test/admin:80",
                "martlet.routes.admin.allow": "192.0.2.0/24",
            ])
    }

    @Test func firstServiceOfTheFileHasThePreviewsHostAndEachTaskKnowsItsURL() throws {
        let text = """
            services:
              web: {image: a, depends_on: [api], labels: {martlet.route: "shop.test:80"}}
              api: {image: a, labels: {martlet.route: "api.shop.test:80, api.shop.example:80"}}
              worker: {image: a}
            """
        let specs = try project(["compose.yaml": text], isPreview: true).stack.services.sorted { $0.key < $1.key }.map(
            \.spec)
        #expect(
            specs.map { $0.labels?["martlet.route"]?.prefix(23) } == [
                "pr-api.apps.test:80,pr-", "pr.apps.test:80", nil,
            ])
        #expect(
            specs.map(\.taskTemplate.containerSpec?.env)
                == ["pr-api", "pr", "pr"].map { ["MARTLET_URL=https://\($0).apps.test"] })
    }

    @Test(arguments: [nil, "10.0.0.0/8"])
    func previewGetsTheLoginOfItsStackUnlessPreviewsHaveAProtection(allow: String?) throws {
        let files = ["index.html": ""]
        var parent = try project(files).stack.services[0].spec
        parent.labels?["martlet.route.login"] = "true"
        let preview = try project(files, isPreview: true) {
            $0.parentServices = [parent]
            $0.stack.previewOptions = .init()
            $0.stack.previewOptions?.allow = allow
        }
        let labels = preview.stack.services[0].spec.labels
        #expect(
            labels?["martlet.route.login"] == (allow == nil ? "true" : nil) && labels?["martlet.route.allow"] == allow)
    }

    @Test func previewServesTraefiksRoutersUnlessItWouldLoseTheirProtection() throws {
        let text = """
            services:
              web:
                image: a
                labels:
                  traefik.http.routers.w.rule: Host(`wiki.test`)
                  traefik.http.routers.w.middlewares: office
                  traefik.http.middlewares.office.ipallowlist.sourcerange: 192.0.2.0/24
                  traefik.http.routers.v.rule: Host(`wiki.test`) && PathPrefix(`/v1`)
                  traefik.http.routers.o.rule: Host(`admin.test`)
                  traefik.http.routers.a.rule: Host(`admin.test`) && PathPrefix(`/users`)
                  traefik.http.routers.a.middlewares: login
                  traefik.http.middlewares.login.basicauth.users: "a:$$apr1$$H6uskkkW$$IgXLP6ewTrSuBkTrqE8wj/"
                  traefik.http.services.w.loadbalancer.server.port: "80"
            """
        let stack = try project(["compose.yaml": text], isPreview: true) { $0.readsTraefikLabels = true }.stack
        let labels = stack.services[0].spec.labels?.filter { $0.key.hasPrefix("martlet.route") } ?? [:]
        #expect(labels.values.sorted() == ["192.0.2.0/24", "pr.apps.test/v1:80", "pr.apps.test:80"])
        #expect(stack.notices.contains { "\($0)".contains("does not serve admin.test") })
    }

    @Test(arguments: [
        "volumes: ['/srv:/srv']", "network_mode: host", "privileged: true", "pid: host", "devices: [/dev/sda]",
        "build: {context: ., network: shop_default}", "deploy: {labels: {martlet.group: shop_web}}",
        "deploy: {labels: {martlet.init: db}}", "deploy: {labels: {martlet.csi.plugin: disks}}",
    ])
    func previewRefusesASettingThatReachesOtherStacks(setting: String) {
        let files = ["compose.yaml": "services: {web: {image: a, \(setting)}}", "Dockerfile": ""]
        #expect(refusal(files, isPreview: true).contains("a preview cannot use") && refusal(files) == "accepted shop")
    }

    @Test func previewKeepsOnlyTheLabelsThatTheTableAllows() throws {
        let text = """
            services:
              web:
                image: a
                privileged: false
                environment: [SERVICE_80_IGNORE=, SERVICE_URL=kept]
                deploy:
                  replicas: 500
                  labels: {martlet.priority: "100", martlet.scale.max: "900", martlet.later: x, SERVICE_NAME: shop, note: kept,
                           martlet.backup: "false", martlet.placement.apart: "shop_web, db:preferred"}
              db: {image: a}
              side: {image: a, deploy: {labels: {martlet.group: db}}}
            """
        let stack = try project(["compose.yaml": text], domain: nil, isPreview: true).stack
        let specs = Dictionary(uniqueKeysWithValues: stack.services.map { ($0.key, $0.spec) })
        let own = specs["web"]?.labels?.filter { !$0.key.contains(".stack.") }
        #expect(
            own == [
                "note": "kept", "team": "red", "martlet.backup": "false", "martlet.placement.apart": "pr_db:preferred",
            ])
        #expect(
            specs["web"]?.mode == .replicated(3)
                && specs["web"]?.taskTemplate.containerSpec?.env == ["SERVICE_URL=kept"])
        #expect(specs["side"]?.group?.service == "pr_db")
    }

    @Test func branchesHaveDifferentShortPreviewNames() {
        let branches = [
            "new-cart", "new/cart", "New-Cart", "größe", "///", String(repeating: "a", count: 99),
            String(repeating: "a", count: 98),
        ]
        let names = branches.map { PreviewName.make(of: "shop", branch: $0) }
        #expect(names[0] == "shop-pr-new-cart" && Set(names).count == names.count)
        #expect(names.allSatisfy { Stack.isName($0) && $0.utf8.count <= 28 && !$0.hasSuffix("-") })
    }
}

extension Stack {
    fileprivate var oneImage: Bool { Set(services.map(\.spec.pinnedImage)).count == 1 }
}
