import Model
import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

/// Errors and warnings say what is true, and name the next step.
@Suite(.timeLimit(.minutes(15))) struct AdviceTests {
    private func spec(_ name: String, _ labels: [String: String] = [:]) -> ServiceSpec {
        ServiceSpec(name: name, labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "demo:1")))
    }

    @Test func theNameOfAServiceOrStackLeadsToItsCommand() {
        let services = [spec("shop_db", [StackLabel.name: "shop"]), spec("web")]
        func hint(_ name: String, _ kind: MistakenName.Kind, _ path: String...) -> String {
            MistakenName(name: name, kind: kind, path: path).hint(services) ?? ""
        }
        #expect(hint("web", .container, "container", "stop").contains("service scale web=0'"))
        #expect(hint("web", .container, "cp").contains("service ps web'"))
        #expect(hint("shop", .container, "stats").contains("stack ps shop'"))
        #expect(hint("db", .stack, "stack", "logs").contains("stack logs shop db'"))
        #expect(hint("shop_db", .stack, "stack", "rm").contains("service rm shop_db'"))
        #expect(hint("other", .container, "logs").isEmpty)
    }

    @Test func commandsShowTheHint() async throws {
        let daemon = try StandInDaemon()
        #expect(await daemon.run("restart", "shop").error == "clusterctl: No such container: shop\n")
        _ = await daemon.run(
            "service", "deploy", "shop_db", "--image", "demo:1", "--label", "\(StackLabel.name)=shop", "-d")
        #expect(await daemon.run("restart", "shop").error.contains("'clusterctl stack restart shop'"))
        #expect(await daemon.run("service", "inspect", "shop").error.contains("'clusterctl stack services shop'"))
    }

    @Test func theSecretOfAStackIsNamed() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory()
        try Files.write(folder.file("value"), Array("word".utf8))
        _ = await daemon.run(
            "secret", "create", "go_db-pw-edefe56fcd77", folder.file("value"), "--label", "\(StackLabel.name)=go")
        for (word, hint) in [
            ("go_db-pw", "The stack go has"), ("db-pw", "The stack go has"), ("go_db", "to create it"),
        ] {
            #expect(await daemon.run("secret", "update", word, folder.file("value")).error.contains(hint))
        }
    }

    @Test func aTeamVerifiesItsOwnVolumes() async throws {
        let daemon = try StandInDaemon()
        let own = await daemon.run("backup", "verify", "--backup", "own")
        #expect(own.status == 0 && own.output.contains("own: not checked") && own.output.hasSuffix(": ok\n"), "\(own)")
        #expect(await daemon.run("backup", "verify", "--backup", "other").status == 1)
    }

    @Test func onlySettingsThatADeploymentSetsBackAreNamed() {
        let plain = spec("web", ["martlet.route": "a.test:80"])
        var edited = plain
        edited.labels?["martlet.route.allow"] = "192.0.2.0/24"
        edited.labels?["martlet.route.maintenance"] = "true"
        #expect(
            ServiceUpdate.settingsSetBack(from: plain, to: edited, defined: plain) == [
                "Labels.martlet.route.maintenance"
            ])
        #expect(ServiceUpdate.settingsSetBack(from: edited, to: plain, defined: plain).isEmpty)
        #expect(ServiceUpdate.settingsSetBack(from: edited, to: plain, defined: edited).count == 2)
    }
}
