import DockerAPI
import Model
import Testing

@testable import APIClient
@testable import clusterctl

@Suite struct ServiceSpecTests {
    private func deploy(_ words: String..., previous: ServiceSpec? = nil) throws -> ServiceSpec {
        let arguments = try ArgumentParser.parse(["web", "--image", "demo:1"] + words, for: ServiceDeploy.syntax)
        return try ServiceSpec.spec(name: "web", from: arguments, previous: previous)
    }

    private func update(_ spec: ServiceSpec, _ words: String...) throws -> ServiceSpec {
        var spec = spec
        try spec.edit(with: try ArgumentParser.parse(["web"] + words, for: ServiceUpdate.syntax))
        return spec
    }

    @Test func labelsThatLookTheSameAreRefusedAndVariablesAreKept() throws {
        let (composed, decomposed) = ("\u{C9}", "E\u{301}")
        #expect(throws: UsageError.self) { try deploy("--label", "\(composed)=1", "--label", "\(decomposed)=2") }
        let spec = try deploy("--label", "\(composed)=1", "-e", "\(composed)=1", "-e", "\(decomposed)=2")
        #expect(spec.taskTemplate.containerSpec?.env?.count == 2)
        #expect(try update(spec, "--label-rm", decomposed).labels?.count == 1)
        #expect(throws: UsageError.self) { try update(spec, "--label-add", "\(decomposed)=2") }
        #expect(try update(spec, "--env-rm", decomposed).taskTemplate.containerSpec?.env?.count == 1)
    }

    @Test func replicasDefaultToOne() throws {
        let spec = try deploy()
        #expect(spec.mode == .replicated(1))
        #expect(spec.taskTemplate.containerSpec == ContainerSpec(image: "demo:1"))
        #expect(spec.taskTemplate.resources == nil && spec.taskTemplate.placement == nil && spec.endpointSpec == nil)
    }

    @Test func readsAllServiceOptions() throws {
        let spec = try deploy(
            "--replicas", "3", "--network", "app", "-p", "8080:80", "-e", "A=1", "-e", "B", "--constraint",
            "node.role==worker",
            "--label", "team=x", "--container-label", "c=y", "--limit-cpu", "0.5", "--limit-memory", "64M",
            "--limit-pids", "10",
            "--reserve-memory", "32M", "--restart-condition", "on-failure", "--restart-delay", "1s",
            "--restart-max-attempts",
            "4", "--update-order", "start-first", "--mount", "/a:/b", "--hostname", "h", "--user", "1000", "--workdir",
            "/w",
            "--stop-grace-period", "2s", "--entrypoint", "sh -c", "--host-entry", "db:10.0.0.9", "--", "sleep", "1 0")
        let container = try #require(spec.taskTemplate.containerSpec)
        #expect(container.command == ["sh", "-c"] && container.args == ["sleep", "1 0"])
        #expect(container.env == ["A=1", "B"] && container.labels == ["c": "y"] && container.hosts == ["10.0.0.9 db"])
        #expect(container.hostname == "h" && container.user == "1000" && container.dir == "/w")
        #expect(container.stopGracePeriod == 2_000_000_000)
        #expect(container.mounts == [Mount(type: .bind, source: "/a", target: "/b")])
        #expect(spec.labels == ["team": "x"] && spec.mode == .replicated(3))
        #expect(spec.taskTemplate.networks == [NetworkAttachmentConfig(target: "app")])
        #expect(spec.taskTemplate.placement?.constraints == ["node.role==worker"])
        #expect(
            spec.taskTemplate.resources?.limits
                == Resources(nanoCPUs: 500_000_000, memoryBytes: 64 << 20, pids: 10))
        #expect(spec.taskTemplate.resources?.reservations == Resources(memoryBytes: 32 << 20))
        #expect(
            spec.taskTemplate.restartPolicy
                == RestartPolicy(condition: .onFailure, delay: 1_000_000_000, maxAttempts: 4))
        #expect(spec.updateConfig == UpdateConfig(parallelism: 1, order: "start-first"))
        #expect(spec.endpointSpec == EndpointSpec(mode: .vip, ports: [PortConfig(targetPort: 80, publishedPort: 8080)]))
    }

    @Test func aSecondDeployKeepsOnlyTheReplicas() throws {
        let first = try deploy("--replicas", "5", "-e", "A=1")
        let second = try deploy(previous: first)
        #expect(second.mode == .replicated(5) && second.taskTemplate.containerSpec?.env == nil)
        #expect(try deploy("--global", previous: first).mode == .global)
        #expect(throws: UsageError.self) { try deploy("--global", "--replicas", "2") }
    }

    /// It restarted all tasks, and ran a job once more.
    @Test func aSecondDeployAfterAForcedUpdateForcesNothing() throws {
        let forced = try update(try deploy(), "--force")
        #expect(forced.taskTemplate.forceUpdate == 1)
        #expect(try deploy(previous: forced).taskTemplate == forced.taskTemplate)
    }

    @Test func updateLeavesTheRest() throws {
        let old = try deploy(
            "--replicas", "2", "-e", "A=1", "-e", "B=2", "-p", "8080:80", "--network", "app", "--constraint",
            "node.id==x",
            "--limit-memory", "64M", "--label", "a=b", "--mount", "/a:/b", "--", "run")
        #expect(try update(old) == old)
        let new = try update(
            old, "--image", "demo:2", "--env-add", "A=9", "--env-rm", "B", "--publish-add", "9090:90", "--publish-rm",
            "80",
            "--network-add", "name=other,alias=o", "--network-rm", "app", "--constraint-rm", "node.id==x",
            "--constraint-add",
            "node.role==worker", "--limit-cpu", "1", "--label-add", "c=d", "--label-rm", "a", "--mount-add", "/c:/b",
            "--replicas", "4", "--update-delay", "1s", "--restart-delay", "2s")
        let container = try #require(new.taskTemplate.containerSpec)
        #expect(container.image == "demo:2" && container.env == ["A=9"] && container.args == ["run"])
        #expect(container.mounts == [Mount(type: .bind, source: "/c", target: "/b")])
        #expect(new.endpointSpec?.ports == [PortConfig(targetPort: 90, publishedPort: 9090)])
        #expect(new.taskTemplate.networks == [NetworkAttachmentConfig(target: "other", aliases: ["o"])])
        #expect(new.taskTemplate.placement?.constraints == ["node.role==worker"])
        #expect(new.taskTemplate.resources?.limits == Resources(nanoCPUs: 1_000_000_000, memoryBytes: 64 << 20))
        #expect(new.labels == ["c": "d"] && new.mode == .replicated(4))
        #expect(new.updateConfig == UpdateConfig(parallelism: 1, delay: 1_000_000_000))
        #expect(new.taskTemplate.restartPolicy?.delay == 2_000_000_000)
    }

    @Test func healthChecksAreSetChangedAndTurnedOff() throws {
        let old = try deploy("--health-cmd", "wget -q localhost", "--health-interval", "5s", "--health-retries", "2")
        let check = HealthCheck(test: ["CMD-SHELL", "wget -q localhost"], interval: 5_000_000_000, retries: 2)
        #expect(old.taskTemplate.containerSpec?.healthcheck == check)
        let slower = try update(old, "--health-interval", "9s").taskTemplate.containerSpec?.healthcheck
        #expect(slower == HealthCheck(test: check.test, interval: 9_000_000_000, retries: 2))
        let off = try update(old, "--no-healthcheck")
        #expect(off.taskTemplate.containerSpec?.healthcheck == HealthCheck.none)
        let on = try update(off, "--health-cmd", "true").taskTemplate.containerSpec?.healthcheck
        #expect(on == HealthCheck(test: ["CMD-SHELL", "true"]))
        #expect(throws: UsageError.self) { try deploy("--no-healthcheck", "--health-cmd", "true") }
    }

    @Test func updateChangesOneLogOptionAndKeepsTheOther() throws {
        let old = try deploy("--log-opt", "max-size=5m", "--log-opt", "max-file=2")
        #expect(
            old.taskTemplate.logDriver == LogDriver(name: "json-file", options: ["max-size": "5m", "max-file": "2"]))
        let new = try update(old, "--log-opt", "max-size=1m")
        #expect(new.taskTemplate.logDriver?.options == ["max-size": "1m", "max-file": "2"])
    }

    /// The cluster stores the IDs of networks.
    @Test func networksAreNamed() throws {
        let spec = try deploy("--network", "n1", "--network", "n2")
        let names = ["n1": "app", "n2": "db"]
        func edit(_ words: String...) throws -> [String] {
            var edited = spec
            try edited.edit(
                with: try ArgumentParser.parse(["web"] + words, for: ServiceUpdate.syntax), networks: names)
            return edited.attachedNetworks.map(\.target)
        }
        #expect(try edit("--network-rm", "app") == ["n2"])
        #expect(try edit("--network-rm", "n2") == ["n1"])
        #expect(try edit("--network-add", "name=app,alias=x") == ["n2", "app"])
    }

    @Test func forceAndScale() throws {
        let spec = try deploy()
        #expect(try update(update(spec, "--force"), "--force").taskTemplate.forceUpdate == 2)
        #expect(try update(spec, "--", "a", "b").taskTemplate.containerSpec?.args == ["a", "b"])
        // A tag is looked up again, unless only the digest names the image.
        var pinned = spec
        let digest = "sha256:" + String(repeating: "0a", count: 32)
        for (image, forced) in [("web:1@\(digest)", "web:1"), ("web@\(digest)", "web@\(digest)")] {
            pinned.taskTemplate.containerSpec?.image = image
            #expect(try update(pinned, "--force").taskTemplate.containerSpec?.image == forced)
            #expect(try update(pinned, "--env-add", "A=1").taskTemplate.containerSpec?.image == image)
        }
        var global = try deploy("--global")
        #expect(throws: UsageError.self) { try global.scale(to: 3) }
    }

    @Test func anAddedPortMovesItsTargetAndSaysSo() throws {
        let old = try deploy("-p", "8080:80", "-p", "90")
        func change(_ words: String...) throws -> [String] {
            let arguments = try ArgumentParser.parse(
                ["web"] + words.flatMap { ["--publish-add", $0] }, for: ServiceUpdate.syntax)
            var new = old
            try new.edit(with: arguments)
            return (new.endpointSpec?.ports ?? []).map { "\($0.publishedPort ?? 0):\($0.targetPort)" }
                + new.movedPorts(since: old, by: arguments)
        }
        let warning = "Warning: port 8080 is no longer published. To keep it, also give --publish-add 8080:80"
        #expect(try change("8085:80") == ["0:90", "8085:80", warning])
        #expect(try change("8080:80", "8085:80") == ["0:90", "8080:80", "8085:80"])
        #expect(try change("8080:81") == ["0:90", "8080:81"])
        #expect(try change("8080:80/udp") == ["8080:80", "0:90", "8080:80"])
        #expect(try change("90", "90") == ["8080:80", "0:90"])
    }

    @Test func longValuesAreCutAroundTheirDifference() throws {
        let (start, shown) = (String(repeating: "x", count: 80), String(repeating: "x", count: 20))
        let (old, new) = (try deploy("--user", start + "1"), try deploy("--user", start + "2"))
        #expect(try SpecDifference.list(old, new).map(\.text) == ["…\(shown)1 -> …\(shown)2"])
    }

    @Test func differencesShowDurationsWithUnits() throws {
        let old = try deploy("--stop-grace-period", "90s")
        let new = try deploy("--stop-grace-period", "250ms", "--restart-delay", "2s")
        #expect(try SpecDifference.list(old, new).map(\.text) == ["1m30s -> 250ms", "none -> 2s"])
    }
}
