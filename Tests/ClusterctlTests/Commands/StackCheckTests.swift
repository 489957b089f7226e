import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

/// What `stack plan` and `stack deploy` find out before anything changes.
@Suite(.timeLimit(.minutes(15))) struct StackCheckTests {
    private static let old = "services:\n  old: {image: \"web:1\", ports: [\"8095:80\"]}"
    private static let new = """
        services:
          new: {image: "web:1", ports: ["8095:80", "8096:80"], networks: [back], secrets: [key]}
          other: {image: "web:1", cap_add: [FOO]}
        networks: {back: }
        secrets: {key: {name: own, content: word}}
        """

    private func write(_ text: String, _ folder: borrowing TemporaryDirectory) throws -> String {
        try Files.write(folder.file("compose.yaml"), Array(text.utf8))
        return folder.file("compose.yaml")
    }

    /// A deployment that is too large for one request is checked one service at a time, by its plan.
    @Test(arguments: ["plan", "deploy"], [false, true])
    func aRefusalNamesItsLineAndNothingChanges(command: String, isTooLarge: Bool) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.old, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        let objection = DeploymentObjection(kind: "service", name: "shop_other", message: "unknown capability FOO")
        let before = daemon.state.withLock { state in
            state.objections = isTooLarge ? nil : [objection]
            return state
        }
        _ = try write(Self.new, folder)
        let result = await daemon.run("stack", command, "-c", file, "--prune", "shop")
        #expect(result.status == 1 && result.output.isEmpty, "\(result)")
        #expect(
            result.error == "clusterctl: \(file):3: service other: unknown capability FOO\n"
                + "The managers refuse this deployment. Nothing was changed in the cluster.\n")
        let after = daemon.state.withLock { $0 }
        #expect(after.services == before.services && after.networks == before.networks && after.secrets.isEmpty)
    }

    @Test(
        arguments: [
            (nil, 2), (.healthcheck, 2), (.ports, 5), (.port("81"), 6), (.port("82"), 5), (.mount("/b"), 9),
            (.mount("t"), 10), (.logDriver, 11), (.label("martlet.priority"), 15), (.constraint("rack==x"), 19),
        ] as [(SpecField?, Int)])
    func aRefusedSettingNamesItsOwnLine(field: SpecField?, line: Int) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let text = """
            services:
              web:
                image: web:1
                ports:
                  - 80:80
                  - 81:81
                volumes:
                  - /a
                  - /b
                tmpfs: ["t:size=1M"]
                logging: {driver: awslogs}
                deploy:
                  labels:
                    - team=red
                    - martlet.priority=high
                  placement:
                    constraints:
                      - node.role==worker
                      - rack==x
            """
        let file = try write(text, folder)
        daemon.state.withLock {
            $0.objections = [.init(kind: "service", name: "shop_web", message: "no", field: field)]
        }
        let error = await daemon.run("stack", "plan", "-c", file, "shop").error
        #expect(error.hasPrefix("clusterctl: \(file):\(line): service web: no\n"), "\(error)")
    }

    @Test(arguments: [false, true]) func servicesArePlannedTogetherIfTheyFitInOneRequest(isTooLarge: Bool) async throws
    {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.old, folder)
        daemon.state.withLock { state in
            state.objections = []
            state.plan = ServicePlan(steps: [.init(.create, "shop_old.1", node: "host1")], image: "web:1@sha256:01")
            state.plans = isTooLarge ? nil : ["shop_old": ServicePlan(steps: [.init(.wait, "shop_old.1")])]
        }
        let result = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(result.output.hasSuffix(isTooLarge ? "starts on host1\n" : "waits for a node\n"), "\(result)")
        let sent = daemon.state.withLock { $0.checked }?["Services"]?.array?.first?["TaskTemplate"]
        #expect(sent?["ContainerSpec"]?["Image"]?.text == (isTooLarge ? "web:1" : "web:1@sha256:01"))
    }

    @Test func twoServicesSwapTheirPortsInOneDeployment() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let text = { (a: Int, b: Int) in
            "services:\n  a: {image: a, ports: ['\(a):80']}\n  b: {image: b, ports: ['\(b):80', '90:90']}"
        }
        let file = try write(text(81, 82), folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { state in
            state.objections = []
            state.plans = ["shop_a": ServicePlan(steps: [.init(.stay, "shop_a.1")])]
        }
        _ = try write(text(82, 81), folder)
        let plan = await daemon.run("stack", "plan", "-c", file, "shop").output
        #expect(plan.hasPrefix("~ service shop_b releases port 82\n~ service shop_a  its tasks stay\n"), "\(plan)")
        let result = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(
            result.output == "service shop_b releases port 82\nservice shop_a updated\nservice shop_b updated\n"
                + "Release 2 of shop is starting\n",
            "\(result)")
        let checked = (daemon.state.withLock { $0.checked }?["Services"]?.array ?? []).map { spec in
            (spec["EndpointSpec"]?["Ports"]?.array ?? []).compactMap { $0["PublishedPort"] }
        }
        #expect(checked == [[.integer(90)], [.integer(82)], [.integer(81), .integer(90)]])
        #expect(await daemon.run("stack", "plan", "-c", file, "shop").output == "shop is up to date\n")
    }

    @Test func refusedNetworksAndSecretsNameTheirLines() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.new, folder)
        daemon.state.withLock {
            $0.objections = [
                .init(kind: "network", name: "shop_back", message: "no"),
                .init(kind: "secret", name: "own", message: "no"),
            ]
        }
        let error = await daemon.run("stack", "plan", "-c", file, "shop").error
        #expect(
            error.hasPrefix("clusterctl: \(file):4: network shop_back: no\n\(file):5: secret own: no\n"), "\(error)")
    }

    @Test func theCheckHasAllChangesButNoContentOfSecrets() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.old, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { $0.objections = [] }
        _ = try write(Self.new, folder)
        #expect(await daemon.run("stack", "plan", "-c", file, "shop").status == 0)
        #expect(daemon.state.withLock { $0.checked }?["Remove"] == .array([]))
        #expect(await daemon.run("stack", "plan", "-c", file, "--prune", "shop").status == 0)
        let body = try #require(daemon.state.withLock { $0.checked })
        let names = { (member: String) in (body[member]?.array ?? []).compactMap { $0["Name"]?.text } }
        #expect(body["Remove"] == .array([.string("shop_old")]))
        #expect(names("Networks") == ["shop_back"] && names("Secrets") == ["own"])
        #expect(names("Services") == ["shop_new", "shop_other"])
        #expect(body["Secrets"]?.array?.first?["Data"] == nil)
    }

    @Test func tasksArePlannedWithoutWhatIsStillToBeCreatedOrFreed() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.old, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock {
            $0.plan = ServicePlan(steps: [.init(.wait, "shop_new.1", reason: "no memory")], warnings: ["no effect"])
        }
        _ = try write(Self.new.replacing("FOO", with: "NET_ADMIN"), folder)
        let result = await daemon.run("stack", "plan", "-c", file, "--prune", "shop")
        #expect(
            result.status == 0 && result.output.contains("  ! shop_new.1  waits for a node: no memory\n"), "\(result)")
        #expect(result.error.contains("Warning: shop_new: no effect (also shop_other)\n"), "\(result)")
        let spec = try #require(daemon.state.withLock { $0.planned.first })
        #expect(spec.attachedNetworks.isEmpty && spec.taskTemplate.containerSpec?.secrets == [])
        #expect(spec.endpointSpec?.ports?.map(\.publishedPort) == [8096])
    }

    @Test func aRenamedServiceDoesNotStartBesideItsOldSelfOnAVolume() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let text = "{services: {postgres: {image: \"web:1\", volumes: [\"data:/d\"]}}, volumes: {data: }}"
        let file = try write(text, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        _ = try write(text.replacing("postgres", with: "db"), folder)
        let refused = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(refused.status == 1 && refused.error.contains("would both write to the volume shop_data"), "\(refused)")
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "--prune", "shop").status == 0)
    }

    @Test func aPlanSaysWhichImagesAreBuilt() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("services: {web: {image: \"web:1\", build: /source}}", folder)
        let first = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(first.output.hasPrefix("+ image web:1  built from /source\n"), "\(first)")
        daemon.state.withLock { $0.images["web:1"] = .object(["Id": .string("sha256:01")]) }
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        for command in ["plan", "deploy"] {
            let again = await daemon.run("stack", command, "-c", file, "shop")
            #expect(again.output == "shop is unchanged, but 1 change is not applied\n", "\(again)")
            #expect(again.error.contains("cannot be read") && again.error.contains("stack deploy --build shop"))
        }
    }

    @Test(arguments: [
        ("image: plain", "db has no health check. Without one"),
        ("image: checked, healthcheck: {disable: true}", "db has no health check. Without one"),
        ("image: unknown", "db has no health check in the files. If its image has none either"),
        ("image: checked", ""), ("image: plain, healthcheck: {test: x}", ""),
    ])
    func waitingForHealthWithoutAHealthCheckIsWarnedOf(settings: String, lack: String) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let check = JSONValue.object(["Healthcheck": .object(["Test": .array([.string("CMD"), .string("x")])])])
        daemon.state.withLock { $0.images = ["plain": .object([:]), "checked": .object(["Config": check])] }
        let file = try write(
            "services:\n  db: {\(settings)}\n  web: {image: a, depends_on: {db: {condition: service_healthy}}}", folder)
        let warning =
            "Warning: \(file):3: service web, depends_on.db: \(lack), service_healthy only waits until db runs\n"
        #expect(await daemon.run("stack", "plan", "-c", file, "shop").error == (lack.isEmpty ? "" : warning))
        #expect(await daemon.run("stack", "deploy", "-c", file, "-d", "shop").error == (lack.isEmpty ? "" : warning))
    }
}
