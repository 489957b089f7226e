import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Balancing
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SimulationTests {
    /// Twelve, and what has found something: 31, a rollback that stopped a task of the spec that it went back to.
    static let seeds = SeededRandom.seeds(usually: Array(1...12) + [31])

    @Test(arguments: seeds) func convergesWhateverHappens(seed: UInt64) async throws {
        var world = try World(seed: seed, nodes: 5)
        var services: [String: Int] = [:]
        for step in 0..<150 {
            // Others' tests wait for their turn on the same few threads.
            await Task.yield()
            try disturb(&world, &services, step)
            if world.random.chance(70) {
                // Now and then the leader is gone between two batches of what it wanted.
                let isCut = world.random.chance(10)
                try world.reconcile(batches: isCut ? 1 : nil, size: isCut ? 3 : Command.writesLimit)
                if isCut || world.random.chance(3) { try world.changeLeader() }
            }
            try world.stepAgents()
        }
        try recover(&world, services)
    }

    /// Ends all faults, and expects that every service runs as it should and that the planners rest.
    private func recover(_ world: inout World, _ services: [String: Int]) throws {
        world.failures = 0
        for node in world.snapshot.all(Node.self) {
            world.machines[node.id]?.isUp = true
            try world.change(Node.self, node.id) { node in
                node.status.state = .ready
                node.spec.availability = .active
            }
        }
        try world.settle(limit: 30)
        for id in services.keys.sorted() {
            guard let service = world.snapshot.get(Service.self, id) else { continue }
            if let state = service.updateStatus?.state, state.hasSuffix("paused") {
                try world.updateService(id) { $0.taskTemplate.forceUpdate = ($0.taskTemplate.forceUpdate ?? 0) + 1 }
            }
        }
        try world.settle()
        check(world, services)
        let revision = world.snapshot.revision
        try world.reconcile()
        #expect(world.snapshot.revision == revision, "the planners do not come to rest")
    }

    /// The planners come to rest while tasks use much memory and CPU, nodes have conditions, and the leader learns and moves tasks by itself.
    @Test(arguments: seeds) func convergesWhileTheClusterCorrectsItself(seed: UInt64) async throws {
        var cluster = try MeasuredWorld(seed: seed, nodes: 4)
        var services: [String: Int] = [:]
        for step in 0..<200 {
            await Task.yield()
            if step < 20 || cluster.world.random.chance(15) { try disturb(&cluster.world, &services, step) }
            try strain(&cluster, services)
            let isMoving = cluster.moves.contains { !$0.isOver }
            if !isMoving { cluster.world.elapsed += .seconds(45) }
            try cluster.survey(after: .zero)
            for _ in 0..<3 {
                try cluster.world.reconcile()
                try cluster.world.stepAgents()
            }
            if cluster.world.random.chance(3) { try cluster.world.changeLeader() }
        }
        var world = cluster.world
        try recover(&world, services)
        #expect(world.snapshot.get(Rebalance.self, Rebalance.onlyID)?.isUnderWay == false)
        let done = cluster.moves.filter { $0.state == .done }
        for (index, move) in done.enumerated() {
            let returns = done[index...].contains { $0.taskName == move.taskName && $0.to == move.from }
            #expect(!returns, "seed \(seed): \(move.taskName) went back to \(move.from)")
        }
    }

    /// Changes what a service uses, or whether a node has a condition.
    private func strain(_ cluster: inout MeasuredWorld, _ services: [String: Int]) throws {
        if cluster.world.random.chance(15), let id = cluster.world.random.pick(services.keys.sorted()) {
            cluster.uses[id] = ComputeSize(
                memoryBytes: Int64(cluster.world.random.below(3_000)) << 20,
                milliCPUs: Int64(cluster.world.random.below(1_500)))
        }
        guard cluster.world.random.chance(8), let id = cluster.world.random.pick(cluster.world.machines.keys.sorted())
        else { return }
        let conditions = cluster.world.random.chance(40) ? [NodeCondition(.diskFull, message: "it is full")] : nil
        try cluster.world.change(Node.self, id) { $0.conditions = conditions }
    }

    /// From whatever state: planning comes to an end by itself when nothing else happens, since no planner undoes or repeats what
    /// another has done. Here services may also ask for what cannot be.
    @Test(arguments: seeds) func planningSettles(seed: UInt64) async throws {
        var world = try World(seed: seed, nodes: 4)
        let now = world.now
        try world.commit {
            try $0.put(
                Network(id: "small", createdAt: now, name: "small", ipam: .init(config: [.init(subnet: "10.9.0.0/29")]))
            )
        }
        var services: [String: Int] = [:]
        for step in 0..<120 {
            await Task.yield()
            try disturb(&world, &services, step)
            if world.random.chance(15) { try demand(&world, services) }
            if world.random.chance(10), let id = world.random.pick(world.machines.keys.sorted()) {
                // As a node that leaves says it.
                world.machines[id]?.isUp = false
                try world.change(Node.self, id) { $0.status = NodeStatus(state: .down, because: .left) }
            }
            if world.random.chance(70) { try world.reconcile() }
            try world.stepAgents()
            guard world.random.chance(25) else { continue }
            var rounds = 0
            var before: Snapshot?
            while before?.revision != world.snapshot.revision, rounds <= Self.rounds {
                before = world.snapshot
                try world.reconcile()
                rounds += 1
            }
            try #require(
                rounds <= Self.rounds,
                "seed \(seed), step \(step): planning goes on: \(Self.changes(since: before, world.snapshot))")
        }
    }

    /// The last writes, in words.
    private static func changes(since before: Snapshot?, _ after: Snapshot) -> String {
        let tasks = after.all(ClusterTask.self).filter { before?.get(ClusterTask.self, $0.id)?.version != $0.version }
        let services = after.all(Service.self).filter { before?.get(Service.self, $0.id)?.version != $0.version }
        let networks = after.all(Network.self).filter { before?.get(Network.self, $0.id)?.version != $0.version }
        return
            (tasks.map {
                "\($0.serviceName) \($0.id) on \($0.nodeID ?? "-"): \($0.status.state), \($0.desiredState), \($0.status.error ?? "-")"
            } + services.map { "\($0.id): \($0.updateStatus?.state ?? "-"), \($0.updateStatus?.message ?? "-")" }
            + networks.map { "\($0.id): \($0.restingAddresses?.count ?? 0) rest" }).joined(separator: "; ")
    }

    /// Rounds in which planning has to settle while nothing else happens.
    private static let rounds = 8

    /// Gives a service something that nodes or networks may not have room for.
    private func demand(_ world: inout World, _ services: [String: Int]) throws {
        let existing = services.keys.sorted().filter { world.snapshot.get(Service.self, $0) != nil }
        guard let id = world.random.pick(existing) else { return }
        let kind = world.random.below(9)
        if kind == 8 {
            let (now, moves) = (world.now, RebalancePlan.moves(world.snapshot))
            return try world.commit { transaction in
                var rebalance = transaction.get(Rebalance.self, Rebalance.onlyID) ?? Rebalance(createdAt: now)
                if !rebalance.moves.contains(where: { !$0.isOver }) { rebalance.moves = moves }
                try transaction.put(rebalance)
            }
        }
        try world.updateService(id) { spec in
            switch kind {
            case 0: spec.taskTemplate.placement = Placement(maxReplicas: 1)
            case 1: spec.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none)
            case 2:
                spec.endpointSpec = EndpointSpec(ports: [
                    PortConfig(targetPort: 80, publishedPort: 80, publishMode: .host)
                ])
            case 3: spec.taskTemplate.networks = [.init(target: "small")]
            case 4:
                spec.taskTemplate.resources = .init(reservations: Resources(memoryBytes: 3 << 30))
                spec.labels = ["martlet.priority": "80"]
            case 5: spec.taskTemplate.resources = .init(reservations: Resources(memoryBytes: 5 << 30))
            case 6: spec.labels = ["martlet.placement.apart": spec.name ?? "", "martlet.priority": "20"]
            default:
                spec.taskTemplate.placement = Placement(constraints: ["node.id==node1"])
                spec.updateConfig = UpdateConfig(parallelism: 0, order: "start-first")
            }
        }
    }

    private func check(_ world: World, _ services: [String: Int]) {
        for id in services.keys.sorted() {
            guard let service = world.snapshot.get(Service.self, id) else {
                #expect(world.snapshot.tasks(ofService: id).isEmpty)
                continue
            }
            let wanted = service.spec.replicas.map(Int.init) ?? world.snapshot.count(Node.self)
            let running = world.running(id)
            #expect(running.count == wanted, "service \(id): \(service.updateStatus?.state ?? "no update")")
            for task in running {
                #expect(
                    !TaskFactory.isDirty(task, in: service, world.snapshot))
            }
            let live = world.snapshot.tasks(ofService: id).filter { !$0.status.state.isTerminal }
            #expect(live.count == wanted)
            let history = Dictionary(grouping: world.snapshot.tasks(ofService: id)) { Slot.key(of: $0) }
            #expect(history.values.allSatisfy { $0.count <= 6 })
        }
        for service in world.snapshot.all(Service.self) {
            if let state = service.updateStatus?.state { #expect(state.hasSuffix("completed"), "\(service.id)") }
        }
    }

    private func disturb(_ world: inout World, _ services: inout [String: Int], _ step: Int) throws {
        let existing = services.keys.sorted().filter { world.snapshot.get(Service.self, $0) != nil }
        switch world.random.below(14) {
        case 0 where existing.count < 4, 1 where existing.isEmpty:
            try create(&world, &services, step)
        case 2, 3:
            guard let id = world.random.pick(existing) else { return }
            let replicas = UInt64(world.random.below(8))
            guard world.snapshot.get(Service.self, id)?.spec.isGlobal == false else { return }
            try world.updateService(id) { $0.mode = .replicated(replicas) }
        case 4:
            guard let id = world.random.pick(existing) else { return }
            let startsFirst = world.random.chance(40)
            let wide = UInt64(world.random.below(3))
            try world.updateService(id) { spec in
                spec.taskTemplate.containerSpec?.env = ["STEP=\(step)"]
                spec.updateConfig = UpdateConfig(
                    parallelism: wide, delay: 1_000_000_000, failureAction: step % 3 == 0 ? "rollback" : "pause",
                    order: startsFirst ? "start-first" : "stop-first")
            }
        case 5:
            guard let id = world.random.pick(world.machines.keys.sorted()) else { return }
            // The agent's heart beats no more, and the dispatcher has seen that.
            world.machines[id]?.isUp = false
            try world.change(Node.self, id) { $0.status.state = .down }
        case 6:
            let down = world.machines.keys.sorted().filter { world.machines[$0]?.isUp == false }
            guard let id = world.random.pick(down) else { return }
            world.machines[id]?.isUp = true
            try world.change(Node.self, id) { $0.status.state = .ready }
        case 7:
            guard let id = world.random.pick(world.machines.keys.sorted()) else { return }
            let availability: NodeAvailability = world.random.chance(50) ? .drain : .active
            try world.change(Node.self, id) { node in
                node.spec.availability = availability
                node.spec.labels = step % 3 == 0 ? [Label.drainStopsAll.name: "true"] : nil
            }
        case 8: world.failures = world.random.chance(50) ? 0 : 10
        case 9 where existing.count > 2:
            guard let id = world.random.pick(existing) else { return }
            try world.commit { transaction in
                if let service = transaction.get(Service.self, id) { try transaction.remove(service) }
            }
        case 10 where world.random.chance(20):
            // A node is removed for good, and another one comes.
            guard let id = world.random.pick(world.machines.keys.sorted()) else { return }
            world.machines[id] = nil
            try world.commit { $0.delete(Node.self, id) }
            try world.addNode("late\(step)")
        default: break
        }
    }

    private func create(_ world: inout World, _ services: inout [String: Int], _ step: Int) throws {
        let id = world.ids.next()
        var spec = ServiceSpec(
            name: "service\(step)",
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"),
                restartPolicy: RestartPolicy(condition: .any, delay: 2_000_000_000),
                networks: world.random.chance(70) ? [NetworkAttachmentConfig(target: "appnet")] : nil),
            mode: world.random.chance(25) ? .global : .replicated(UInt64(world.random.below(7))))
        if world.random.chance(50) {
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        }
        let now = world.now
        try world.commit { try $0.put(Service(id: id, createdAt: now, spec: spec)) }
        services[id] = step
    }
}
