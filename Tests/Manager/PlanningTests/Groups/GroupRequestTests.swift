import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport

/// Which tasks of a group get requests while the group changes.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct GroupRequestTests: GroupTesting {
    private static let member = ["martlet.group": "web"]

    /// The fewest tasks that get requests at any step from now on, until the changes have had enough time.
    private func fewestAnswering(_ web: inout UpdatedService) throws -> Int {
        var fewest = web.answering.count
        for _ in 0..<120 {
            try web.world.reconcile()
            fewest = min(fewest, web.answering.count)
            try web.world.stepAgents()
        }
        return fewest
    }

    private func change(_ id: String, in web: inout UpdatedService, _ body: (inout ServiceSpec) -> Void) throws {
        try web.world.apply(id) { rules, service in
            var spec = service.spec
            body(&spec)
            return try rules.change(service, to: spec)
        }
    }

    @Test func aMainTaskIsShownAsNotReadyWhileItsSidecarIsNot() throws {
        var web = try UpdatedService(.replicated(1))
        try create("proxy", labels: Self.member, in: &web.world)
        try web.world.settle()
        let sidecar = try #require(web.world.running("proxy").first)
        for failure in ["busy", nil] {
            try web.world.change(ClusterTask.self, sidecar.id) { $0.status.failedReadiness = failure }
            let snapshot = web.world.snapshot
            let main = try #require(web.world.running("web").first).withReadinessOfSidecars(in: snapshot)
            #expect(main.status.failedReadiness == (failure == nil ? nil : "the sidecar proxy is not ready"))
            let status = ServiceRoutes.status(of: try web.service, snapshot, nodesWithTakenPorts: [])
            #expect(status.runningTasks == UInt64(web.answering.count))
        }
    }

    @Test func requestsComeOnceAllIsThere() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addService("web", networks: ["app"])
        try await cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.3/24"])
        func isReady() -> Bool? {
            AssignmentPlan(cluster.snapshot).assignment(of: "n1").networks.state.networks
                .first { $0.id == "app" }?.endpoints.first?.isReady
        }
        #expect(isReady() == true)
        try await cluster.addService("proxy")
        try await cluster.change(Service.self, "proxy") { $0.spec.labels = ["martlet.group": "web"] }
        #expect(isReady() == true, "it ran before the member joined")
        try await cluster.change(ClusterTask.self, "t1") { $0.neededMembers = ["proxy"] }
        #expect(isReady() == false)
        let main = MainTask(try #require(cluster.snapshot.get(ClusterTask.self, "t1")))
        try await cluster.addTask("p1", service: "proxy", node: "n1", state: .starting)
        try await cluster.change(ClusterTask.self, "p1") { $0.mainTask = main }
        #expect(isReady() == false)
        try await cluster.change(ClusterTask.self, "p1") { $0.status.state = .running }
        #expect(isReady() == true)
        #expect(AssignmentPlan(cluster.snapshot).leaving.isEmpty)
        try await cluster.change(ClusterTask.self, "p1") { $0.desiredState = .shutdown }
        #expect(isReady() == false)
        #expect(AssignmentPlan(cluster.snapshot).leaving == ["p1"], "it serves what is on its way")
        try await cluster.change(ClusterTask.self, "p1") { $0.status.state = .complete }
        #expect(isReady() == true, "it has ended for good")
    }

    @Test func runningTasksKeepTheirRequestsWhileMembersComeAndGo() throws {
        var web = try UpdatedService(.replicated(2))
        let mains = web.world.running("web").map(\.id)
        for name in ["proxy", "second"] {
            try create(name, labels: Self.member, in: &web.world)
            #expect(try fewestAnswering(&web) == 2)
            #expect(web.world.running(name).count == 2)
        }
        for labels in [nil, Self.member] {
            try change("proxy", in: &web) { $0.labels = labels }
            #expect(try fewestAnswering(&web) == 2)
        }
        expectPairs(web.world, count: 2)
        try create("migrate", labels: ["martlet.init": "web"], in: &web.world)
        for name in ["proxy", "second"] { try web.world.commit { $0.delete(Service.self, name) } }
        #expect(try fewestAnswering(&web) == 2)
        #expect(web.world.running("web").map(\.id) == mains)
    }

    @Test func aNewMemberIsNeededOnceItHasRun() throws {
        var web = try UpdatedService(.replicated(2))
        web.world.broken = ["proxy:1"]
        try create("proxy", labels: Self.member, image: "proxy:1", in: &web.world)
        #expect(try fewestAnswering(&web) == 2)
        web.world.broken = []
        try web.world.settle()
        try web.fail(web.world.running("proxy").first)
        #expect(web.answering.count == 1)
    }

    @Test(arguments: [true, false]) func aTaskThatStartsLaterWaitsForTheMember(isMadeBefore: Bool) throws {
        var web = try UpdatedService(.replicated(1))
        web.world.unhealthy = ["proxy:1"]
        try web.scale(to: 2)
        if isMadeBefore { try web.world.reconcile() }
        try create("proxy", labels: Self.member, image: "proxy:1", in: &web.world)
        try web.world.settle()
        #expect(web.images.count == 2 && web.answering.count == 1)
        web.world.unhealthy = []
        try web.world.settle()
        #expect(web.answering.count == 2)
    }

    /// - Parameter rounds: between one update and the next.
    @Test(arguments: [["proxy"], ["web", "proxy"], ["proxy", "web"], ["proxy", "second"]], [0, 3, 9])
    func updatesInAGroupInterruptOneSlotAtATime(services: [String], rounds: Int) throws {
        var web = try UpdatedService(.replicated(2))
        for name in ["proxy", "second"] { try create(name, labels: Self.member, in: &web.world) }
        try web.world.settle()
        for name in services {
            try change(name, in: &web) { $0.taskTemplate.containerSpec?.image = "bb:2" }
            for _ in 0..<rounds {
                try web.world.reconcile()
                #expect(!web.answering.isEmpty)
                try web.world.stepAgents()
            }
        }
        #expect(try fewestAnswering(&web) >= 1)
        expectPairs(web.world, count: 2)
        for name in services {
            #expect(web.world.running(name).map(\.spec.containerSpec?.image) == ["bb:2", "bb:2"])
            #expect(web.world.snapshot.get(Service.self, name)?.updateStatus?.state == "completed")
        }
    }
}
