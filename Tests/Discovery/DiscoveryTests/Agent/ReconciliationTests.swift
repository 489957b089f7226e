import Platform
import TestSupport
import Testing

@testable import Discovery

/// What is written to the catalog, and when. Names of rows are those of the table "Catalog and health".
@Suite struct ReconciliationTests {
    /// A node with its catalog, without a network between them.
    private struct Node {
        var own = CatalogNode(id: "n1", name: "host1", address: "10.0.0.1")
        var registry = LocalRegistry()
        var catalog = Catalog()
        var reconciliation = Reconciliation()
        var now = Duration.seconds(1_000)
        /// Every change that was written.
        var written: [CatalogChange] = []

        init() {
            apply([
                .put(.node(own)),
                .put(.node(CatalogNode(id: "n2", name: "host2", address: "10.0.0.2"))),
                .put(
                    .check(
                        CatalogCheck(node: "host1", id: CatalogCheck.nodeHealth, name: "up", status: .passing))),
                .put(.service(CatalogService(node: "host1", id: "t.1.x", name: "task", taskID: "x"))),
                .put(.check(CatalogCheck(node: "host1", id: "t.1.x", name: "t", status: .passing, serviceID: "t.1.x"))),
                .put(.service(CatalogService(node: "host2", id: "other", name: "other"))),
            ])
            written = []
        }

        mutating func apply(_ changes: [CatalogChange]) {
            catalog.apply(changes, at: catalog.revision + 1)
            written += changes
        }

        mutating func note() {
            let news = registry.takeNews()
            for entry in news.entries { reconciliation.mark(entry) }
            for entry in news.outputs { reconciliation.markOutput(entry, at: now) }
        }

        /// Writes as long as there is something to write; answers what was.
        @discardableResult
        mutating func publish() -> [CatalogChange] {
            note()
            let count = written.count
            while true {
                let steps = reconciliation.plan(registry, node: own, catalog, at: now, chance: 0)
                if steps.isEmpty { break }
                apply(steps.map(\.change))
                reconciliation.succeed(steps, at: now)
            }
            return Array(written[count...])
        }

        mutating func register(_ id: String, tags: [String] = [], overrides: Bool = false, checks: Int = 1) {
            let service = CatalogService(node: "", id: id, name: "web", tags: tags, enableTagOverride: overrides)
            let checks = (0..<checks).map { number in
                var check = CheckDefinition()
                (check.id, check.name, check.serviceID) = ("\(id):\(number)", "check", id)
                check.ttl = .seconds(60)
                return check
            }
            registry.register(ServiceRegistration(service: service, checks: checks), replacesChecks: false, at: now)
        }

        mutating func hear(_ status: CatalogCheck.Status, _ output: String, of id: String = "web:0") {
            _ = registry.hear(
                CheckResult(status: status, output: output), of: CatalogName(exactly: id), at: now)
        }
    }

    @Test func aServiceIsWrittenWithItsChecksAndGoesWithThem() {
        var node = Node()
        node.register("web", checks: 2)
        let changes = node.publish()
        #expect(changes.count == 3)
        guard case .put(.service)? = changes.first else { return #expect(Bool(false), "the service comes first") }
        #expect(node.catalog.instance(onNode: "host1", id: "web")?.status == .critical)
        node.registry.removeService(CatalogName(exactly: "web"))
        #expect(node.publish() == [.removeService(node: "host1", id: "web")])
        #expect(node.publish().isEmpty)
    }

    /// Row "Same service and check registered again": no watcher wakes.
    @Test func theSameAgainIsNotWritten() {
        var node = Node()
        node.register("web")
        node.hear(.passing, "fine")
        node.publish()
        node.register("web")
        #expect(node.publish().isEmpty)
        #expect(node.registry.check("web:0")?.state.result == CheckResult(status: .passing, output: "fine"))
        node.now += .seconds(3_600)
        #expect(node.publish().isEmpty)
    }

    /// Row "`PUT /v1/catalog/deregister` for a service a live agent owns".
    @Test func foreignChangesOfThisNodeAreUndoneWithinAMinute() {
        var node = Node()
        node.register("web")
        node.publish()
        node.now += .seconds(60)
        node.publish()
        node.apply([
            .removeService(node: "host1", id: "web"),
            .put(.service(CatalogService(node: "host1", id: "stray", name: "stray"))),
            .put(.check(CatalogCheck(node: "host1", id: "stray", name: "stray", status: .passing))),
            .put(.service(CatalogService(node: "host2", id: "stray", name: "stray"))),
        ])
        node.now += .seconds(59)
        #expect(node.publish().isEmpty)
        node.now += .seconds(1)
        let changes = Set(node.publish())
        #expect(changes.contains(.removeService(node: "host1", id: "stray")))
        #expect(changes.contains(.removeCheck(node: "host1", id: "stray")))
        #expect(changes.count == 4)
        #expect(node.catalog.instance(onNode: "host1", id: "web") != nil)
        // What belongs to others stays: other nodes' entries, and what the cluster itself keeps.
        #expect(node.catalog.instance(onNode: "host2", id: "stray") != nil)
        #expect(node.catalog.instance(onNode: "host1", id: "t.1.x")?.checks.count == 2)
    }

    /// Row "A passing check prints a new timestamp every 5 s".
    @Test func outputAloneIsWrittenEveryFiveMinutes() {
        var node = Node()
        node.register("web")
        node.publish()
        var writes: [Int] = []
        for second in stride(from: 0, through: 900, by: 5) {
            node.hear(.passing, "all is well at \(second)")
            if !node.publish().isEmpty { writes.append(second) }
            node.now += .seconds(5)
        }
        #expect(writes == [0, 300, 600, 900])
        // A change of status is written at once, with what was said.
        node.hear(.critical, "on fire")
        #expect(node.publish().count == 1)
        #expect(node.catalog.instance(onNode: "host1", id: "web")?.checks.last?.output == "on fire")
    }

    /// The last words of the same row: the first output after the registration shows at once too.
    @Test func theFirstOutputIsWrittenAtOnce() {
        var node = Node()
        var check = CheckDefinition()
        (check.id, check.name, check.ttl, check.status) = ("up", "up", .seconds(60), .passing)
        node.registry.register(check, at: node.now)
        node.publish()
        node.now += .seconds(20)
        node.hear(.passing, "hello", of: "up")
        #expect(node.publish().count == 1)
    }

    @Test func aChangeAndItsReversalAreBothWrittenToACopyThatLags() {
        var node = Node()
        node.register("web")
        node.hear(.passing, "")
        node.publish()
        node.now += .seconds(20)
        let old = node.catalog
        node.hear(.critical, "")
        #expect(node.publish().count == 1)
        // The copy does not show it yet when the check is well again.
        node.now += .seconds(1)
        node.hear(.passing, "")
        node.note()
        let steps = node.reconciliation.plan(node.registry, node: node.own, old, at: node.now, chance: 0)
        #expect(steps.count == 1)
    }

    @Test func failedWriteIsRetriedAsAWhole() {
        var node = Node()
        for number in 0..<5 { node.register("web\(number)") }
        node.note()
        func plan() -> [Reconciliation.Step] {
            node.reconciliation.plan(node.registry, node: node.own, node.catalog, at: node.now, chance: 1)
        }
        for pause in [Duration.seconds(1), .seconds(2)] {
            let steps = plan()
            #expect(steps.count == 10)
            node.reconciliation.fail(steps, at: node.now, chance: 1)
            #expect(plan().isEmpty)
            #expect(node.reconciliation.next(at: node.now) == node.now + pause)
            node.now += pause
        }
        #expect(node.publish().count == 10)
    }

    @Test func refusedServiceHoldsUpNoOther() {
        var node = Node()
        for number in 0..<100 { node.register("web\(number)") }
        let bad = CatalogName(exactly: "web42")
        /// Writes until nothing is left for this moment; answers of how many services each refused write was.
        func publish() -> (writes: Int, refused: [Int]) {
            node.note()
            var (writes, refused) = (0, [Int]())
            while true {
                let steps = node.reconciliation.plan(
                    node.registry, node: node.own, node.catalog, at: node.now, chance: 1)
                if steps.isEmpty { return (writes, refused) }
                writes += 1
                let services = Set(steps.map(\.entry.service))
                if services.contains(bad) {
                    refused.append(services.count)
                    let found = node.reconciliation.refuse(steps, at: node.now)
                    #expect(found == (services.count == 1 ? bad : nil))
                } else {
                    node.apply(steps.map(\.change))
                    node.reconciliation.succeed(steps, at: node.now)
                }
            }
        }
        let first = publish()
        #expect(first.refused.first == 100 && first.refused.last == 1 && first.writes <= 15)
        #expect(node.catalog.instances(onNode: "host1").filter { $0.service.name == "web" }.count == 99)
        #expect(node.reconciliation.next(at: node.now) == node.now + .seconds(1))
        // Others are written at once while it waits, and it goes alone.
        node.register("new")
        let second = publish()
        #expect(second.writes == 1 && second.refused.isEmpty)
        node.now += .seconds(1)
        node.register("newer")
        let third = publish()
        #expect(third.writes == 2 && third.refused == [1])
        #expect(node.reconciliation.next(at: node.now) == node.now + .seconds(2))
        // Once it is another one, it is tried again at once.
        node.register("web42", tags: ["other"])
        #expect(node.publish().count == 2)
        #expect(node.catalog.instance(onNode: "host1", id: "web42")?.service.tags == ["other"])
    }

    @Test func nothingIsWrittenBeforeTheCatalogHasTheNode() {
        var node = Node()
        node.apply([.removeNode("host1")])
        node.register("web")
        #expect(node.publish().isEmpty)
        #expect(node.reconciliation.next(at: node.now) == node.now + .seconds(1))
        node.apply([.put(.node(node.own))])
        #expect(node.publish().count == 2)
    }

    @Test func aNodeWithoutAClusterPutsItselfIntoItsCatalog() {
        var node = Node()
        node.catalog = Catalog()
        node.own.id = ""
        #expect(node.publish().isEmpty)
        node.register("web")
        #expect(node.publish().first == .put(.node(node.own)))
        #expect(node.catalog.instance(onNode: "host1", id: "web") != nil)
        // Then it joins one, where it has another name.
        node.catalog = Catalog()
        node.own = CatalogNode(id: "n1", name: "host1-2", address: "10.0.0.1")
        #expect(node.publish().isEmpty)
        node.apply([.put(.node(node.own))])
        #expect(node.publish().count == 2)
        #expect(node.catalog.instance(onNode: "host1-2", id: "web") != nil)
    }

    /// At the start a node does not know yet which one it is in the cluster, and its copy of the catalog is empty.
    @Test func aRestartWritesNothingWhereAllIsAsBefore() {
        var node = Node()
        node.register("web")
        node.publish()
        let catalog = node.catalog
        node.reconciliation = Reconciliation()
        node.catalog = Catalog()
        node.own.id = ""
        let steps = node.reconciliation.plan(node.registry, node: node.own, node.catalog, at: node.now, chance: 0)
        #expect(!steps.isEmpty)
        node.reconciliation.fail(steps, at: node.now, chance: 0)
        node.now += .seconds(1)
        (node.catalog, node.own.id) = (catalog, "n1")
        #expect(node.publish().isEmpty)
    }

    @Test func tagsThatMayBeOverriddenStay() {
        var node = Node()
        node.register("web", tags: ["old"], overrides: true)
        node.publish()
        var service = CatalogService(node: "host1", id: "web", name: "web", tags: ["theirs"], enableTagOverride: true)
        node.apply([.put(.service(service))])
        node.now += .seconds(100)
        #expect(node.publish().isEmpty)
        node.register("web", tags: ["new"], overrides: true)
        service.tags = ["new"]
        #expect(node.publish().contains(.put(.service(service))))
    }

    @Test func tagsRegisteredWhileTheDaemonStartsReplaceThoseInTheCatalog() {
        var node = Node()
        var service = CatalogService(node: "host1", id: "web", name: "web", tags: ["primary"], enableTagOverride: true)
        node.apply([.put(.service(service))])
        node.register("web", tags: ["replica"], overrides: true)
        service.tags = ["replica"]
        #expect(node.publish().contains(.put(.service(service))))
    }

    /// Row "Containers die while the registering part is down": whatever happened meanwhile, the catalog is as the node in the end.
    @Test(arguments: 1...20 as ClosedRange<UInt64>) func theCatalogIsAsTheNodeInTheEnd(seed: UInt64) {
        var random = Seeded(seed)
        var node = Node()
        let other = node.catalog.instances(onNode: "host2").map(\.service)
        for _ in 0..<200 {
            let id = "s\(Int.random(in: 0..<6, using: &random))"
            switch Int.random(in: 0..<9, using: &random) {
            case 0, 1: node.register(id, tags: ["t\(Int.random(in: 0..<3, using: &random))"])
            case 2: node.registry.removeService(CatalogName(exactly: id))
            case 3: node.hear([.passing, .critical].randomElement(using: &random) ?? .passing, "x", of: "\(id):0")
            case 4: node.apply([.removeService(node: "host1", id: id)])
            case 5: node.apply([.put(.service(CatalogService(node: "host1", id: "x\(id)", name: "stray")))])
            case 6:
                // This program starts anew, and knows nothing of what it wrote.
                node.reconciliation = Reconciliation()
            case 7: node.now += .seconds(Int.random(in: 0..<90, using: &random))
            default: node.publish()
            }
        }
        for _ in 0..<3 {
            node.now += .seconds(1_000)
            node.publish()
        }
        node.now += .seconds(1_000)
        #expect(node.publish().isEmpty, "seed \(seed)")
        let entries = Set(node.catalog.entries(ofNode: "host1"))
        let expected = node.registry.services.keys.flatMap { id in
            [CatalogEntry(service: id)]
                + node.registry.checks(of: id).map {
                    CatalogEntry(service: id, check: CatalogName(exactly: $0.definition.id))
                }
        }
        #expect(entries == Set(expected), "seed \(seed)")
        for entry in entries {
            #expect(Reconciliation.shows(entry, node.registry, node: "host1", node.catalog), "seed \(seed)")
        }
        #expect(node.catalog.instances(onNode: "host2").map(\.service) == other)
    }
}
