import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Discovery
@testable import Store

@Suite(.timeLimit(.minutes(15)), .besideOthers) struct CatalogStateTests {
    private let member: LoneMember

    init() throws { member = try LoneMember() }

    private struct Outcome: Equatable {
        var revision: UInt64
        var refusal = ""
    }

    private func propose(_ changes: CatalogChange...) async throws -> Outcome {
        let answer = try await member.propose(CatalogCommand.command(changes).encoded)
        guard case .applied(let revision, let output) = try CommandResult(decoding: answer) else {
            return Outcome(revision: 0)
        }
        return Outcome(revision: revision, refusal: String(decoding: output, as: UTF8.self))
    }

    private var state: CatalogState { member.store.snapshot.part(CatalogState.self) }

    private func entries(_ node: String) -> [CatalogRecord] { state.entries(onNode: CatalogName(node)).map(\.record) }

    @Test func changesAreMadeTogetherOrNotAtAll() async throws {
        let node = CatalogRecord.node(CatalogNode(id: "1", name: "Ext", address: "192.0.2.1"))
        let service = CatalogRecord.service(CatalogService(node: "ext", id: "w1", name: "web", tags: ["a"], port: 80))
        let check = CatalogRecord.check(
            CatalogCheck(node: "ext", id: "c", name: "c", status: .passing, serviceID: "w1"))
        #expect(try await propose(.put(node), .put(service), .put(check)) == Outcome(revision: 1))
        #expect(entries("EXT") == [node, service, check])
        #expect(try await propose(.put(service), .put(node)) == Outcome(revision: 1), "nothing changed")
        let refused = try await propose(
            .removeNode("ext"),
            .put(.check(CatalogCheck(node: "ext", id: "d", name: "d", status: .passing, serviceID: "none"))))
        #expect(refused.revision == 1 && refused.refusal.contains("Register the service first"))
        #expect(entries("ext").count == 3)
        #expect(try await propose(.removeService(node: "ext", id: "w1")) == Outcome(revision: 2))
        #expect(entries("ext") == [node])
        #expect(try await propose(.removeNode("ext")) == Outcome(revision: 3))
        #expect(state.count == 0)
    }

    /// scenarios.md, Catalog, 8.
    @Test func aNodeWithANewNameLeavesNothingUnderTheOldOne() async throws {
        _ = try await propose(
            .put(.node(CatalogNode(id: "1", name: "old", address: "192.0.2.1"))),
            .put(.service(CatalogService(node: "old", id: "w", name: "web"))))
        _ = try await propose(.put(.node(CatalogNode(id: "1", name: "new", address: "192.0.2.1"))))
        #expect(entries("old").isEmpty && entries("new").count == 1)
    }

    @Test(arguments: [1, 2] as [UInt64]) func copiesOfTheStateAreTheSame(seed: UInt64) async throws {
        var random = Seeded(seed)
        for _ in 0..<400 { _ = try await propose(PlainCatalog.drawn(&random)) }
        #expect(state.count > 0)
        #expect(member.store.isSound())
        let copy = Store(schema: LoneMember.schema)
        try copy.restore(member.store.snapshotBytes().bytes)
        #expect(copy.digest == member.store.digest && copy.isSound())
        let replica = Store(schema: LoneMember.schema)
        for command in member.commands {
            _ = try replica.apply(index: replica.applied.index + 1, term: 1, command: command)
        }
        #expect(replica.digest == member.store.digest)
    }

    @Test func theDatabaseHasIt() async throws {
        let folder = try TemporaryDirectory()
        let path = folder.path + "/state.db"
        let keys = DataKeys(.first())
        let store = try Store(path: path, keys: keys, schema: LoneMember.schema)
        let node = CatalogNode(id: "1", name: "n\u{e9}", address: "192.0.2.1", meta: ["a": "b"])
        for (index, changes) in [
            [CatalogChange.put(.node(node)), .put(.service(CatalogService(node: node.name, id: "w", name: "web")))],
            [.removeService(node: node.name, id: "w")],
        ].enumerated() {
            _ = try store.apply(
                index: UInt64(index + 1), term: 1, command: CatalogCommand.command(changes).encoded)
            try store.flush()
        }
        let digest = store.digest
        try store.close()
        let again = try Store(path: path, keys: keys, schema: LoneMember.schema)
        #expect(again.digest == digest)
        #expect(again.snapshot.part(CatalogState.self).node(named: CatalogName(node.name)) == node)
        try again.close()
    }

    @Test func changesAreReadAsTheyWereWritten() throws {
        var service = CatalogService(
            node: "n", id: "i", name: "web", tags: ["a", ""], address: "h", port: 80, meta: ["k": "v", "l": ""],
            taggedAddresses: ["lan": ServiceAddress(address: "10.0.0.1", port: 81)],
            weights: .init(passing: 10, warning: 0), enableTagOverride: true, taskID: "t")
        service.meta["\u{e9}"] = "\u{1f600}"
        let check = CatalogCheck(
            node: "n", id: "c", name: "C", status: .warning, notes: "x", output: "y", serviceID: "i",
            serviceName: "web", serviceTags: ["a"], type: "ttl")
        let changes: [CatalogChange] = [
            .put(.node(CatalogNode(id: "1", name: "n", address: "a", taggedAddresses: ["wan": "b"], meta: ["c": "d"]))),
            .put(.service(service)), .put(.check(check)), .removeNode("n"), .removeService(node: "n", id: "i"),
            .removeCheck(node: "n", id: "c"),
        ]
        #expect(try CatalogCoding.changes(from: CatalogCoding.encoded(changes)) == changes)
        var mutator = Mutator([CatalogCoding.encoded(changes)], spice: [[0xff, 0xff, 0xff, 0xff], [0]], seed: 5)
        for _ in 0..<20_000 {
            do { _ = try CatalogCoding.changes(from: mutator.next()) } catch is StoreError {}
        }
    }
}
