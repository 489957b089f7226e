import Model
import Platform
import Synchronization
import TestSupport
import Testing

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

    /// Older managers check one service at a time, by its plan.
    @Test(arguments: ["plan", "deploy"], [false, true])
    func aRefusalNamesItsLineAndNothingChanges(command: String, isOlder: Bool) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.old, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        let objection = StackCheck.Objection(kind: "service", name: "shop_other", message: "unknown capability FOO")
        let before = daemon.state.withLock { state in
            if isOlder { state.plan = ServicePlan(steps: []) } else { state.objections = [objection] }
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
        #expect(result.error.contains("Warning: shop_new: no effect\n"), "\(result)")
        let spec = try #require(daemon.state.withLock { $0.planned.first })
        #expect(spec.attachedNetworks.isEmpty && spec.taskTemplate.containerSpec?.secrets == [])
        #expect(spec.endpointSpec?.ports?.map(\.publishedPort) == [8096])
    }

    @Test func aPlanSaysWhichImagesAreBuilt() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("services: {web: {image: \"web:1\", build: /source}}", folder)
        let first = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(first.output.hasPrefix("+ image web:1  built from /source\n"), "\(first)")
        daemon.state.withLock { $0.images["web:1"] = .object(["Id": .string("sha256:01")]) }
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        #expect(
            await daemon.run("stack", "plan", "-c", file, "shop").output
                == "  image web:1 exists. 'stack deploy --build' builds it again\nshop is up to date\n")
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
