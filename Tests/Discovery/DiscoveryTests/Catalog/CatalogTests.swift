import TestSupport
import Testing

@testable import Discovery

@Suite(.timeLimit(.minutes(15)), .besideOthers) struct CatalogTests {
    private static let topics: [CatalogTopic] = [
        .all, .nodes, .services, .checks, .service("web"), .service("db"), .service("none"), .node("a"), .node("b"),
        .node("c"),
    ]

    /// What a client reads of the topic.
    private static func content(_ topic: CatalogTopic, _ catalog: Catalog) -> [AnyHashable] {
        switch topic {
        case .all: [Set(catalog.allChanges)]
        case .nodes: [catalog.nodes]
        case .services: [catalog.services.map { $0.name }, catalog.services.map { $0.tags }]
        case .checks: [Set(catalog.checks(in: nil))]
        case .queries: [catalog.queries.digest]
        case .service(let name): content(catalog.instances(of: name))
        case .node(let name):
            content(catalog.instances(onNode: name)) + [catalog.node(named: name), catalog.checks(ofNode: name)]
        }
    }

    private static func content(_ instances: [CatalogInstance]) -> [AnyHashable] {
        [instances.map(\.node), instances.map(\.service), instances.map(\.checks)]
    }

    @Test(arguments: [1, 2, 3, 4] as [UInt64]) func saysWhatWasPutWhateverComes(seed: UInt64) {
        var random = Seeded(seed)
        var catalog = Catalog()
        var follower = Catalog()
        var model = PlainCatalog()
        for revision in 1...600 as ClosedRange<UInt64> {
            let former = catalog
            var changes = (0..<Int.random(in: 1...3, using: &random)).map { _ in PlainCatalog.drawn(&random) }
            // An instance with its check behind it is taken in one step.
            if case .put(.service(let service))? = changes.last, Bool.random(using: &random) {
                let id = ["k0", "service:\(service.id)"][Int.random(in: 0..<2, using: &random)]
                let status = CatalogCheck.Status.allCases[Int.random(in: 0..<2, using: &random)]
                let check = CatalogCheck(node: service.node, id: id, name: id, status: status, serviceID: service.id)
                changes.append(.put(.check(check)))
            }
            // Copies on other nodes get only the changes that had an effect.
            let formerContent = former.allChanges
            let touched = catalog.touched(by: changes, at: revision)
            follower.apply(touched.changes, at: revision)
            #expect(former.allChanges == formerContent)
            #expect(follower.allChanges == catalog.allChanges)
            for change in changes { model.apply(change) }
            Self.check(catalog, model)
            for topic in Self.topics {
                let (before, after) = (former.index(of: topic), catalog.index(of: topic))
                #expect(after >= before && after >= 1, "\(topic)")
                if Self.content(topic, former) != Self.content(topic, catalog) {
                    #expect(after == revision, "seed \(seed), revision \(revision): \(topic) changed unseen")
                    #expect(touched.topics.contains(topic.folded))
                }
            }
        }
        var copy = Catalog()
        copy.apply(catalog.allChanges, at: 1)
        Self.check(copy, model)
        // What one has and the other lacks, and the reverse.
        var other = Catalog()
        for _ in 0..<200 { other.apply([PlainCatalog.drawn(&random)], at: 1) }
        other.apply(other.difference(to: catalog), at: 2)
        Self.check(other, model)
    }

    private static func check(_ catalog: Catalog, _ model: PlainCatalog) {
        #expect(catalog.nodes == model.nodes.sorted { $0.key < $1.key }.map(\.value))
        #expect(catalog.instanceCount == model.services.count)
        for name in ["a", "B", "c"] {
            let node = name.lowercased()
            #expect(catalog.node(named: name) == model.nodes[node])
            let services = model.services.filter { $0.key.node == node }.sorted { $0.key < $1.key }.map(\.value)
            #expect(catalog.instances(onNode: name).map(\.service) == services)
            #expect(Set(catalog.checks(ofNode: name)) == model.allChecks { $0.node.lowercased() == node })
        }
        for name in ["web", "DB", "none"] {
            let expected = model.services.filter { $0.value.name == name.lowercased() }.sorted { $0.key < $1.key }
            let found = catalog.instances(of: name)
            #expect(found.map(\.service) == expected.map(\.value))
            for instance in found {
                let node = instance.service.node.lowercased()
                let checks = model.allChecks {
                    $0.node.lowercased() == node && ($0.serviceID.isEmpty || $0.serviceID == instance.service.id)
                }
                #expect(instance.node == model.nodes[node] && Set(instance.checks) == checks)
                #expect(instance.status == checks.map(\.status).max() ?? .passing)
            }
            let tags = Set(expected.flatMap(\.value.tags)).sorted()
            #expect(catalog.services.first { $0.name == name.lowercased() }?.tags ?? [] == tags)
        }
        for address in ["10.0.0.1", "10.1.0.1", "2001:db8:0::1"] {
            let nodes = model.nodes.filter { $0.value.address == address }.sorted { $0.key < $1.key }.map(\.value)
            #expect(catalog.nodes(at: address) == nodes)
            let spelled = address == "2001:db8:0::1" ? "2001:DB8::1" : address
            let services = model.services.filter { $0.value.address == spelled }.sorted { $0.key < $1.key }
            #expect(catalog.instances(at: address).map(\.service) == services.map(\.value))
        }
        for check in model.allChecks(where: { _ in true }) {
            #expect(catalog.check(onNode: check.node, id: check.id) == check)
        }
        #expect(Set(catalog.checks(in: .critical)) == model.allChecks { $0.status == .critical })
        #expect(Set(catalog.checks(in: nil)) == model.allChecks { _ in true })
    }

    /// scenarios.md, Catalog, 4.
    @Test func changesOfOtherServicesAreNoneOfThisOne() {
        var catalog = Catalog()
        #expect(catalog.index(of: .service("web")) == 1, "at least 1 for an unknown name")
        catalog.apply([.put(.node(CatalogNode(name: "n", address: "10.0.0.1")))], at: 4)
        catalog.apply([.put(.service(CatalogService(node: "n", id: "w", name: "web")))], at: 5)
        for revision in 6..<106 as Range<UInt64> {
            catalog.apply(
                [.put(.service(CatalogService(node: "n", id: "o\(revision)", name: "other\(revision)")))], at: revision)
        }
        #expect(catalog.index(of: .service("Web")) == 5 && catalog.index(of: .services) == 105)
        catalog.apply([.removeService(node: "n", id: "w")], at: 200)
        #expect(catalog.index(of: .service("web")) == 200, "a removal counts")
        #expect(!catalog.services.contains { $0.name == "web" } && catalog.services.contains { $0.name == "other6" })
    }

    @Test func changeWithoutEffectKeepsTheRevision() {
        var catalog = Catalog()
        let node = CatalogNode(name: "n", address: "10.0.0.1")
        let check = CatalogCheck(node: "n", id: "c", name: "c", status: .passing, output: "ok")
        catalog.apply([.put(.node(node)), .put(.check(check))], at: 5)
        catalog.apply([.put(.check(check)), .put(.node(node)), .removeNode("other")], at: 6)
        #expect(catalog.revision == 5 && catalog.index(of: .checks) == 5)
    }

    @Test func aChangeCopiesOnlyWhatItTouches() {

        var catalog = Catalog()
        var changes: [CatalogChange] = []
        for node in 0..<500 {
            changes.append(.put(.node(CatalogNode(name: "n\(node)", address: "10.0.\(node / 250).\(node % 250)"))))
            for service in 0..<20 {
                changes.append(
                    .put(
                        .service(
                            CatalogService(
                                node: "n\(node)", id: "s\(service)", name: "web\(node * 20 % 1_000 + service)"))))
            }
        }
        catalog.apply(changes, at: 1)
        #expect(catalog.services.count == 1_000 && catalog.instances(of: "web7").count == 10)
        let clock = ContinuousClock()
        var copies: [Catalog] = []
        // Each change with a reader that holds on to what was before.
        let time = clock.measure {
            for revision in 2..<1_002 as Range<UInt64> {
                copies.append(catalog)
                catalog.apply(
                    [
                        .put(
                            .service(
                                CatalogService(node: "n\(revision % 500)", id: "s0", name: "new", port: Int(revision))))
                    ],
                    at: revision)
            }
        }
        #expect(copies[0].instances(of: "new").isEmpty && catalog.instances(of: "new").count == 500)
        // A copy of it all for each would take minutes.
        #expect(time < .seconds(60), "\(time)")
    }
}
