import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Discovery
@testable import Store

@Suite(.timeLimit(.minutes(15))) struct CatalogDerivationTests {
    /// Notes what a store was told to have changed, as `CatalogDerivation` does.
    private final class Notes: StateObserver {
        private let dirty = Mutex(ClusterCatalog.Dirty())

        func applied(_ writes: [RowWrite], _ changes: [Change], revision: UInt64) {
            dirty.withLock { $0.add(writes, changes) }
        }
        func replaced() {}

        func take() -> ClusterCatalog.Dirty {
            dirty.withLock { dirty in
                defer { dirty = ClusterCatalog.Dirty() }
                return dirty
            }
        }
    }

    private static func scratch(_ store: Store) -> PlainCatalog {
        var catalog = Catalog()
        catalog.apply(ClusterCatalog.all(of: store.snapshot).1, at: 1)
        return PlainCatalog(catalog)
    }

    @Test(.besideOthers, arguments: [1, 2, 3, 4, 5, 6] as [UInt64])
    func incrementalCatalogEqualsCatalogFromScratch(seed: UInt64) async throws {
        var random = Seeded(seed)
        let member = try LoneMember()
        let notes = Notes()
        member.store.observe(notes)
        var derived = ClusterCatalog()
        var catalog = Catalog()
        for step in 1...500 as ClosedRange<UInt64> {
            try await Self.change(member, &random)
            guard Bool.random(using: &random) else { continue }
            let former = PlainCatalog(catalog)
            catalog.apply(derived.changes(notes.take(), in: member.store.snapshot), at: step)
            let (found, expected) = (PlainCatalog(catalog), Self.scratch(member.store))
            guard found != expected else { continue }
            Issue.record("seed \(seed), step \(step)\nbefore \(former)\nfound \(found)\nexpected \(expected)")
            return
        }
        #expect(catalog.services.count > 0)
    }

    /// As users, agents and clients do: few names, so that they meet.
    private static func change(_ member: LoneMember, _ random: inout Seeded) async throws {
        let snapshot = member.store.snapshot
        let number = Int.random(in: 0..<5, using: &random)
        let services = snapshot.all(Service.self)
        switch Int.random(in: 0..<14, using: &random) {
        case 0:
            try await member.store.update(through: member, at: .init(seconds: 3)) {
                $0.delete(Node.self, "id\(number)")
            }
        case 1, 2:
            let hostname = ["a", "b", "B", "other"][Int.random(in: 0..<4, using: &random)]
            let state: NodeState = Int.random(in: 0..<3, using: &random) == 0 ? .down : .ready
            try await member.put(makeNode("id\(number)", hostname, state, createdAt: Int64(number)))
        case 3, 4:
            let ports = [80, 443].filter { _ in Bool.random(using: &random) }.map {
                PortConfig(targetPort: $0, publishedPort: 8_000 + $0 + UInt32(number))
            }
            let labels = Bool.random(using: &random) ? ["SERVICE_TAGS": "x,y"] : nil
            try await member.put(makeService("s\(number)", "web\(number)", labels: labels, ports: ports))
        case 5:
            let id = "s\(number)"
            try await member.store.update(through: member, at: .init(seconds: 3)) { $0.delete(Service.self, id) }
        case 6...9:
            guard let service = services.randomElement(using: &random) else { return }
            let slot = Int.random(in: 1..<9, using: &random)
            let states: [TaskState] = [.pending, .assigned, .starting, .running, .running, .failed]
            let state = states[Int.random(in: 0..<states.count, using: &random)]
            var task = makeTask(
                "t\(slot)", of: service, slot: slot, on: state == .pending ? nil : "id\(slot % 5)", state)
            if Int.random(in: 0..<4, using: &random) == 0 { task.desiredState = .shutdown }
            try await member.put(task)
        case 10:
            let id = "t\(number)"
            try await member.store.update(through: member, at: .init(seconds: 3)) { $0.delete(ClusterTask.self, id) }
        default:
            _ = try await member.propose(CatalogCommand.command([PlainCatalog.drawn(&random)]).encoded)
        }
    }

    /// For each write: the objects that are read again, the changes that are derived, and the topics that are woken.
    @Test(arguments: [3, 30]) func workOfAWriteDoesNotGrowWithTheCluster(size: Int) async throws {
        let member = try LoneMember()
        var service = makeService("s1", "web1")
        try await member.store.update(through: member, at: .init(seconds: 2)) { [service] transaction in
            for number in 1...size {
                try transaction.put(makeNode("id\(number)", "host\(number)"))
                try transaction.put(makeService("s\(number)", "web\(number)"))
                try transaction.put(makeTask("t\(number)", of: service, slot: number, on: "id1"))
            }
        }
        let notes = Notes()
        member.store.observe(notes)
        let whole = ClusterCatalog.all(of: member.store.snapshot)
        var derived = whole.0
        var catalog = Catalog()
        catalog.apply(whole.1, at: member.store.revision)
        func check(_ object: some ClusterObject, costs expected: [Int]) async throws {
            try await member.put(object)
            let dirty = notes.take()
            let changes = derived.changes(dirty, in: member.store.snapshot)
            let touched = catalog.touched(by: changes, at: member.store.revision)
            #expect([dirty.count, changes.count, touched.topics.count] == expected, "\(changes)")
            #expect(PlainCatalog(catalog) == Self.scratch(member.store))
        }
        try await check(makeNode("id99", "joined", .unknown), costs: [1, 3, 4])
        var node = makeNode("id99", "joined")
        try await check(node, costs: [0, 0, 0])
        node.spec.labels = ["rack": "1"]
        try await check(node, costs: [1, 3, 3])
        service.spec.taskTemplate.containerSpec?.image = "newer"
        try await check(service, costs: [0, 0, 0])
        var task = makeTask("new", of: service, slot: 99, on: "id1")
        for state in [.pending, .assigned, .preparing, .starting, .running] as [TaskState] {
            task.status.state = state
            try await check(task, costs: state == .assigned || state == .running ? [1, 2, 4] : [0, 0, 0])
        }
        task.status.isUnhealthy = true
        try await check(task, costs: [1, 2, 4])
        task.desiredState = .shutdown
        try await check(task, costs: [1, 1, 4])
        task.status.state = .shutdown
        try await check(task, costs: [0, 0, 0])
    }

    @Test func tasksOfOneServiceKeepTheirOwnSettings() async throws {
        let member = try LoneMember()
        let service = makeService("s", "web")
        try await member.put(makeNode("id1", "host1"))
        try await member.put(service)
        var derived = ClusterCatalog.all(of: member.store.snapshot).0
        var tags: [String] = []
        for (slot, tag) in zip(1..., ["old", "old", "new", "{{.Task.Slot}}", "{{.Task.Slot}}"]) {
            try await member.put(makeTask("t\(slot)", of: service, slot: slot, on: "id1", env: ["SERVICE_TAGS=" + tag]))
            var dirty = ClusterCatalog.Dirty()
            dirty.tasks = ["t\(slot)"]
            for case .put(.service(let instance)) in derived.changes(dirty, in: member.store.snapshot) {
                tags += instance.tags
            }
        }
        #expect(tags == ["old", "old", "new", "4", "5"])
    }

    @Test func aNodesCatalogFollowsItsStore() async throws {
        let member = try LoneMember()
        let loop = try EventLoop(name: "derivation", time: HandClock())
        defer { loop.stop() }
        let keeper = CatalogKeeper(loop: loop)
        let derivation = CatalogDerivation(store: member.store, keeper: keeper)
        // Where something below throws, it goes on for a moment, and needs the store.
        let running = Task { [store = member.store] in
            await derivation.run()
            withExtendedLifetime(store) {}
        }
        defer { running.cancel() }
        var random = Seeded(9)
        for _ in 0..<20 {
            for _ in 0..<10 { try await Self.change(member, &random) }
            _ = try await member.ask(.put, "/v1/kv/a", "\(random.next())")
            try await keeper.reach(revision: member.store.revision)
            #expect(PlainCatalog(keeper.current) == Self.scratch(member.store))
        }
        // Another state in the place of this one, and on from there.
        let other = try LoneMember()
        try await other.put(makeNode("id7", "restored"))
        async let woken: Void = keeper.change(of: .nodes, after: 100_000, within: .seconds(600))
        try await eventually { keeper.waiting == 1 }
        try member.store.restore(other.store.snapshotBytes().bytes)
        try await woken
        #expect(keeper.current.nodes.map(\.name) == ["restored"] && keeper.current.revision == 1)
        running.cancel()
        await running.value
    }

    /// scenarios.md, Catalog, 3.
    @Test func aTaskIsGoneOnceItIsToStop() async throws {
        let member = try LoneMember()
        let service = makeService("s", "web")
        var task = makeTask("t", of: service, on: "id1")
        try await member.put(makeNode("id1", "host1"))
        try await member.put(service)
        try await member.put(task)
        #expect(Self.scratch(member.store).services.count == 1)
        task = try #require(member.store.snapshot.get(ClusterTask.self, "t"))
        task.desiredState = .shutdown
        try await member.put(task)
        #expect(task.status.state == .running && Self.scratch(member.store).services.isEmpty)
    }

    /// scenarios.md, Catalog, 8.
    @Test func aMachineMadeAnewHasTheNameOnceTheOldOneIsDown() async throws {
        let member = try LoneMember()
        try await member.put(makeNode("old1", "host1", createdAt: 1))
        try await member.put(makeNode("anew-and-longer2", "HOST1", createdAt: 2))
        #expect(
            Self.scratch(member.store).nodes.mapValues(\.id) == ["host1": "old1", "host1-anew-and": "anew-and-longer2"])
        var old = try #require(member.store.snapshot.get(Node.self, "old1"))
        old.status.state = .down
        try await member.put(old)
        #expect(Self.scratch(member.store).nodes.mapValues(\.id) == ["host1": "anew-and-longer2"])
    }

    @Test func addressesOfTheClusterAreTaggedAsByConsulsAgents() async throws {
        let member = try await CatalogMember()
        #expect(
            try await member.ask(.get, "/v1/catalog/nodes").text.contains(
                #""TaggedAddresses":{"lan":"10.0.0.1","lan_ipv4":"10.0.0.1","wan":"10.0.0.1","wan_ipv4":"10.0.0.1"}"#))
        let service = makeService("s", "web")
        try await member.lone.put(service)
        try await member.lone.put(makeTask("t1", of: service, on: "id1"))
        let own = #"{"Address":"10.1.0.1","Port":0}"#
        // `consistent`: with all that was written before.
        for path in ["catalog", "health"] {
            let answer = try await member.ask(.get, "/v1/\(path)/service/web?consistent").text
            #expect(answer.contains(#"TaggedAddresses":{"lan_ipv4":\#(own),"wan_ipv4":\#(own)}"#), "\(answer)")
        }
    }

    /// scenarios.md, DNS, 14: a critical check on the node itself.
    @Test func instancesOnADownNodeAreCritical() async throws {
        let member = try LoneMember()
        let service = makeService("s", "web")
        try await member.put(service)
        try await member.put(makeNode("id1", "host1", .down))
        try await member.put(makeNode("id2", "host2"))
        try await member.put(makeTask("t1", of: service, slot: 1, on: "id1"))
        try await member.put(makeTask("t2", of: service, slot: 2, on: "id2"))
        var catalog = Catalog()
        catalog.apply(ClusterCatalog.all(of: member.store.snapshot).1, at: 1)
        #expect(catalog.instances(of: "web").map(\.status) == [.critical, .passing])
        #expect(catalog.instances(of: "web")[0].checks.map(\.id) == ["serfHealth", "service:web.1.t1"])
    }
}
