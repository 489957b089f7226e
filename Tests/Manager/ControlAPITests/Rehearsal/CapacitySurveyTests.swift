import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Balancing
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct CapacitySurveyTests {
    private func survey(_ cluster: MeasuredWorld) -> CapacitySurvey {
        CapacitySurvey(cluster.world.snapshot, cluster.usage, at: cluster.world.now)
    }

    private func loss(of name: String, _ cluster: MeasuredWorld) throws -> CapacityReport.Outcome {
        try #require(survey(cluster).report().losses.first { $0.name == name })
    }

    private func fates(_ outcome: CapacityReport.Outcome) -> [String] {
        outcome.tasks.map { "\($0.name) \($0.fate.rawValue) \($0.node ?? "-")" }
    }

    /// Two nodes of 8 GB. The first runs a service with two replicas on one volume and a route, and one without data.
    private func cluster() throws -> MeasuredWorld {
        var cluster = try MeasuredWorld(nodes: 2, isAutomatic: false)
        try cluster.add("files", using: 100, on: "node1") {
            $0.labels = ["martlet.route": "files.example.com:80"]
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "data", target: "/d")]
        }
        try cluster.world.change(Node.self, "node2") { $0.spec.availability = .pause }
        try cluster.world.change(Service.self, "files") { $0.spec.mode = .replicated(2) }
        try cluster.add("web", using: 2_000, on: "node1")
        try cluster.world.set("node2", .active)
        try cluster.pass(minutes: 1)
        return cluster
    }

    @Test func nodesShowTheirSizeUseAndNeed() throws {
        let node = try #require(survey(try cluster()).report().nodes.first)
        #expect([node.size, node.used, node.needed].map { ($0?.memoryBytes ?? 0) >> 20 } == [8_192, 2_200, 2_310])
        #expect(node.tasks.map { "\($0.name) \($0.hasData)" } == ["web.1 false", "files.1 true", "files.2 true"])
    }

    @Test func replicasThatShareTheNodeOfAVolumeGoDownTogether() throws {
        let cluster = try cluster()
        let revision = cluster.world.store.revision
        let outcome = try loss(of: "node1", cluster)
        #expect(fates(outcome) == ["files.1 stays -", "files.2 stays -", "web.1 moves node2"])
        #expect(outcome.servicesDown == ["files"] && outcome.routesDown == ["files.example.com"])
        #expect(outcome.fits && survey(cluster).briefReport().warnings.isEmpty)
        #expect(cluster.world.store.revision == revision)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>) func theReportPredictsWhatTheLossThenDoes(seed: UInt64) throws {
        var cluster = try MeasuredWorld(seed: seed, nodes: 3, isAutomatic: false)
        for number in 0..<6 {
            try cluster.add("s\(number)", using: Int64(500 + 400 * number), on: number == 0 ? "node2" : "node1")
        }
        try cluster.pass(minutes: 1)
        let predicted = try loss(of: "node1", cluster).tasks.compactMap(\.node)
        try cluster.world.stop("node1")
        try cluster.world.settle()
        #expect((1..<6).flatMap { cluster.world.nodes("s\($0)") } == predicted)
    }

    @Test(arguments: [false, true]) func statusWarnsIfTheRestCouldNotCarryALoss(isReserved: Bool) throws {
        var cluster = try MeasuredWorld(nodes: 2, isAutomatic: false)
        for node in ["node1", "node2"] {
            try cluster.add("on-\(node)", using: isReserved ? 2_000 : 5_000, on: node) {
                if isReserved {
                    $0.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 5 << 30))
                }
            }
        }
        try cluster.pass(minutes: 1)
        let outcome = try loss(of: "node1", cluster)
        #expect(fates(outcome) == [isReserved ? "on-node1.1 no-capacity -" : "on-node1.1 moves node2"])
        #expect(outcome.servicesDown == (isReserved ? ["on-node1"] : []))
        #expect(
            outcome.overloads
                == (isReserved ? [] : ["the tasks of node2 would need 10 GB of memory, and it has 8192 MB"]))
        let warning =
            "the other nodes could not absorb the loss of node1 or node2. Run 'clusterctl capacity' for details"
        #expect(survey(cluster).briefReport().warnings == [warning] && survey(cluster).report().warnings == [warning])
    }

    @Test func withoutItsOnlyManagerNoTaskMoves() throws {
        var cluster = try cluster()
        try cluster.world.change(Node.self, "node1") {
            $0.spec.role = .manager
            $0.managerStatus = ManagerStatus(reachability: .reachable, address: "192.0.2.1:2377")
        }
        let outcome = try loss(of: "node1", cluster)
        #expect(outcome.losesQuorum && outcome.servicesDown == ["files", "web"])
        #expect(try !loss(of: "node2", cluster).losesQuorum)
    }

    @Test func aManagerThatIsDownAlreadyHasNoVote() throws {
        var cluster = try MeasuredWorld(nodes: 3)
        for id in ["node1", "node2", "node3"] {
            try cluster.world.change(Node.self, id) {
                $0.spec.role = .manager
                $0.managerStatus = ManagerStatus(reachability: .reachable, address: "192.0.2.1:2377")
            }
        }
        #expect(try !loss(of: "node1", cluster).losesQuorum)
        try cluster.world.stop("node3")
        #expect(try loss(of: "node1", cluster).losesQuorum)
    }

    @Test(arguments: [false, true]) func aDrainKeepsTasksWithDataRunningUnlessItStopsAll(stopsAll: Bool) throws {
        let world = try cluster().world
        let outcome = DepartureRehearsal(.drain(stopsAll: stopsAll), of: ["node1"], in: world.snapshot, at: world.now)
            .outcome(named: "node1")
        #expect(fates(outcome) == ["files.1 stays -", "files.2 stays -", "web.1 moves node2"])
        #expect(outcome.servicesDown == (stopsAll ? ["files"] : []))
    }

    @Test func anOverloadByATaskWithDataGivesTheCommandThatMovesIt() throws {
        var cluster = try cluster()
        cluster.uses["files"] = MeasuredWorld.megabytes(2_800)
        try cluster.pass(minutes: 1)
        let warning = try #require(survey(cluster).briefReport().warnings.last)
        #expect(warning.hasPrefix("node1 uses 92 % of its memory, and files."), "\(warning)")
        #expect(warning.hasSuffix("Run 'clusterctl volume move --node node1 data node2'"), "\(warning)")
    }

    @Test func anOverloadByATaskWithAShareGivesTheCommandThatReplacesIt() throws {
        var cluster = try MeasuredWorld(nodes: 2)
        let node = try #require(cluster.world.snapshot.get(Node.self, "node1"))
        let share = NodeVolume(name: "/mnt/share", mounting: "nfs")
        try cluster.world.commit { try $0.put(ClusterVolume(share, on: node, state: .present, at: $0.now)) }
        try cluster.add("media", using: 7_600, on: "node1") {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .bind, source: "/mnt/share", target: "/d")]
        }
        try cluster.world.addNode("node3")
        try cluster.world.change(Node.self, "node3") { $0.description.resources.memoryBytes = 32 << 30 }
        try cluster.world.commit { transaction in
            for var task in transaction.snapshot.tasks(ofService: "media") {
                task.boundVolumes = nil
                try transaction.put(task)
            }
        }
        for _ in 0..<2 { try cluster.survey(after: .seconds(10)) }
        let warning = try #require(survey(cluster).briefReport().warnings.last)
        #expect(
            warning.hasSuffix("If node3 has the same storage, run 'clusterctl service update --force media'"),
            "\(warning)")
    }

    @Test func aCloseLimitAndAWastefulReservationGetComposeLines() throws {
        var cluster = try MeasuredWorld(nodes: 1)
        for (id, limit, reservation) in [
            ("close", 220, 0), ("fine", 400, 300), ("protected", 2_048, 2_048), ("wasteful", 0, 2_048),
        ]
            as [(String, Int64, Int64)]
        {
            try cluster.add(id, using: 200, on: "node1") {
                $0.taskTemplate.resources = ResourceRequirements(
                    limits: Resources(memoryBytes: limit << 20), reservations: Resources(memoryBytes: reservation << 20)
                )
            }
        }
        try cluster.pass(minutes: 1)
        #expect(
            survey(cluster).report().advice.map {
                "\($0.service): \($0.composeLines.map(\.trimmed).joined(separator: " "))"
            } == [
                "close: deploy: resources: limits: memory: 320M",
                "wasteful: deploy: resources: reservations: memory: 272M",
            ])
    }

    @Test func aPlanSaysThatMoreReplicasDoNotFit() throws {
        let world = try cluster().world
        let former = try #require(world.snapshot.get(Service.self, "web"))
        let warnings = [5, 9].map { replicas in
            var service = former
            service.spec.mode = .replicated(UInt64(replicas))
            return UpdateRehearsal(service, after: former, in: world.snapshot, at: world.now).plan().warnings
        }
        #expect(warnings[0].isEmpty)
        #expect(
            warnings[1].count == 2 && warnings[1].allSatisfy { $0.hasPrefix("web does not fit: the tasks of node") })
    }
}
