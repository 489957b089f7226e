import Model
import Store
import TestSupport
import Testing

@Suite struct ProjectionTests {
    private func names(_ projection: Projection<Service, String?>) -> [String?] { projection.entries.map(\.value) }

    @Test func followsObjectsThatComeChangeAndGo() async throws {
        let store = Store()
        let proposer = LocalProposer(store)
        var projection = Projection<Service, String?> { $0.spec.name }
        projection.follow(store.snapshot)
        #expect(projection.entries.isEmpty)
        try await store.update(through: proposer, at: start) { tx in
            for id in ["b", "d"] { try tx.put(makeService(id, name: "web-\(id)")) }
        }
        projection.follow(store.snapshot)
        #expect(names(projection) == ["web-b", "web-d"])
        try await store.update(through: proposer, at: start) { tx in
            for id in ["a", "c", "e"] { try tx.put(makeService(id, name: "web-\(id)")) }
            tx.delete(Service.self, "b")
            try tx.put(makeService("d", name: "other"))
        }
        projection.follow(store.snapshot)
        #expect(projection.entries.map(\.id) == ["a", "c", "d", "e"])
        #expect(names(projection) == ["web-a", "web-c", "other", "web-e"])
    }

    @Test func theEditionTellsWhatIsNew() async throws {
        let store = Store()
        let proposer = LocalProposer(store)
        try await store.update(through: proposer, at: start) { tx in
            for id in ["a", "b"] { try tx.put(makeService(id, name: id)) }
        }
        var projection = Projection<Service, String?> { $0.spec.name }
        projection.follow(store.snapshot)
        let first = projection.edition
        try await store.update(through: proposer, at: start) { try $0.put(makeService("a", name: "a", replicas: 7)) }
        projection.follow(store.snapshot)
        #expect(projection.edition == first, "nobody asked for the replicas")
        try await store.update(through: proposer, at: start) { try $0.put(makeService("b", name: "c")) }
        projection.follow(store.snapshot)
        #expect(projection.edition > first)
        #expect(projection.entries.map { $0.edition == projection.edition } == [false, true])
    }

    /// The table has several chunks, and readers also see states that are thrown away.
    @Test(arguments: [1, 2, 3]) func agreesWithTheTableAfterAnyChanges(seed: UInt64) throws {
        var random = Seeded(seed)
        var state = Transaction(Store().snapshot, at: start)
        var projection = Projection<Service, String?> { $0.spec.name }
        for step in 0..<400 {
            var draft = state
            for number in 0..<(step == 0 ? 300 : Int(random.next() % 3)) {
                let id = "s\(random.next() % 200)"
                if step > 0, random.next() % 3 == 0 {
                    draft.delete(Service.self, id)
                } else {
                    try draft.put(makeService(id, name: "web-\(step)-\(number)"))
                }
            }
            projection.follow(draft.snapshot)
            #expect(names(projection) == draft.snapshot.all(Service.self).map(\.spec.name))
            if step == 0 || random.next() % 4 > 0 { state = draft }
        }
    }
}
