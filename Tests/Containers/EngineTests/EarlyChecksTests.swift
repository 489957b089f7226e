import ContainerTestSupport
import DockerAPI
import Glibc
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.timeLimit(.minutes(15))) struct EarlyChecksTests {
    @Test func pausesGrowWithTheAgeAndWithTheCostOfACheck() {
        var checks = EarlyChecks(hasEmptyVolume: false)
        #expect(checks.pause(atAge: .zero) == .milliseconds(50))
        #expect(checks.pause(atAge: .seconds(3)) == .milliseconds(300))
        checks.lastDuration = .seconds(2)
        #expect(checks.pause(atAge: .seconds(3)) == .seconds(2))
    }

    @Test func withAnEmptyVolumeTheyBeginAfterFiveSeconds() {
        let checks = EarlyChecks(hasEmptyVolume: true)
        #expect(checks.pause(atAge: .seconds(1)) == .seconds(4))
        #expect(checks.pause(atAge: .seconds(5)) == .milliseconds(500))
    }

    /// RabbitMQ's check would create the Erlang cookie before the server does. The regular check is due after 30 seconds.
    @Test(arguments: [nil, 10])
    func aServerWithAnEmptyVolumeGetsThemOnlyOnceItListens(listensAfter seconds: Int?) async throws {
        let clock = HandClock()
        let start = clock.wall
        var specification = ContainerSpecification(
            id: "c", name: "c", image: "i",
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.checksHealthEarly = true
        specification.emptyMounts = ["/var/lib/rabbitmq"]
        specification.network.place = ContainerPlace()
        specification.network.place?.exposedPorts = try ContainerPort.list("5672")
        var record = ContainerRecord(
            specification: specification, image: ContentDigest(of: []), arguments: [], stopSignal: 15, createdAt: start)
        record.healthCheck = HealthCheck(test: ["CMD", "true"])
        let (ages, reported) = AsyncStream<Duration>.makeStream()
        let checks = HealthChecks(time: clock)
        defer { checks.end(record.id) }
        checks.begin(
            record,
            HealthChecks.Subject(
                shell: { nil },
                run: { _, _ in
                    reported.yield(clock.wall - start)
                    throw CancellationError()
                },
                usesEmptyVolume: { false },
                isListening: { seconds.map { clock.wall - start >= .seconds($0) } ?? false },
                isInFirstStart: { false }, report: { _ in }))
        let expected: Int = seconds ?? 30
        for _ in 0..<expected / 5 {
            try await eventually { clock.sleeping == 1 }
            clock.advance(by: .seconds(5))
        }
        #expect(await ages.first { _ in true } == .seconds(expected))
    }

    @Test func aMountWithoutVisibleFilesIsEmpty() throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        for path in ["new", "failed/18/docker", "used/18/docker", "used/other", "linked"] {
            try Files.createDirectories("\(folder.path)/\(path)")
        }
        for path in ["new/.gitkeep", "used/18/docker/PG_VERSION"] { try Files.write("\(folder.path)/\(path)", []) }
        #expect(symlink("../used", folder.path + "/linked/link") == 0)
        var container = ContainerSpecification(
            id: "c", name: "c", image: "i",
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        container.mounts = ["new", "failed", "used", "linked"].map {
            ContainerMount(type: "bind", source: "\(folder.path)/\($0)", target: "/\($0)")
        }
        var part = ContainerMount(type: "volume", source: "used", target: "/part")
        part.volume = VolumeUse()
        part.volume?.path = folder.path + "/used"
        part.volume?.subpath = "other"
        container.mounts += [
            part, ContainerMount(type: "tmpfs", target: "/tmp"), ContainerMount(type: "tmpfs", target: "/data"),
            ContainerMount(type: "bind", source: folder.path + "/new", target: "/read-only", isReadOnly: true),
        ]
        let empty = EmptyVolumes.targets(of: container, declared: ["/data"])
        #expect(empty == ["/new", "/failed", "/linked", "/part", "/data"])
    }

    /// The container's check passes as soon as `/data/version` exists, as that of PostgreSQL does during its first set-up.
    @Test(.enabled(if: canRunContainers)) func onlyTheStartOnAnEmptyVolumeWaitsForTheInterval() async throws {
        let clock = HandClock()
        let node = try await TestNode.open(try TestFolder(), time: clock)
        func start() async throws -> String {
            var specification = node.specification("touch /data/version /up; while :; do sleep 0.05; done")
            specification.mounts = [ContainerMount(type: "volume", source: "db", target: "/data")]
            specification.healthCheck = HealthCheck(test: ["CMD-SHELL", "test -e /data/version"])
            specification.checksHealthEarly = true
            let id = try await node.run(specification)
            try await eventually { Files.exists(node.engine.paths(id).root + "/up") && clock.sleeping == 1 }
            return id
        }
        func status(_ id: String) async throws -> ContainerHealth.Status? {
            try await node.engine.record(id).health?.status
        }
        let first = try await start()
        clock.advance(by: .seconds(5))
        try await eventually { clock.sleeping == 1 }
        clock.advance(by: .seconds(25))
        try await eventually { try await status(first) == .healthy }
        let record = try await node.engine.record(first)
        #expect(record.health?.checks.first?.start == record.startedAt.map { $0 + .seconds(30) })
        try await node.engine.remove(first, force: true, withVolumes: false)

        let second = try await start()
        clock.advance(by: .milliseconds(50))
        try await eventually { try await status(second) == .healthy }
        await node.close()
    }
}
