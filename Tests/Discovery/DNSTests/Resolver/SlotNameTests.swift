import Model
import Platform
import Testing

@testable import Agent
@testable import DNS

struct SlotNameTests {
    /// The addresses of a name for a task of the stack `shop`. The stack `wiki` has a service of the same short name on the network.
    ///
    /// - Parameter tasks: whether each task in slot 1 of `shop_db` is ready. Their addresses end with 11, 12 and so on.
    private func resolve(_ name: String, tasks: [Bool], lost: String? = nil) throws -> [String]? {
        let endpoints = try tasks.enumerated().map {
            try NameTableTests.endpoint("t\($0)", of: "shop_db", "10.0.1.1\($0 + 1)", ready: $1)
        }
        var network = try NameTableTests.network(
            "n", "inner", subnet: "10.0.1.0/24",
            endpoints: endpoints + [NameTableTests.endpoint("w", of: "wiki_db", "10.0.1.99")],
            services: ["shop", "wiki"].map { (stack: String) in
                VirtualService(id: "id-\(stack)_db", name: "\(stack)_db", aliases: ["db"], address: nil, stack: stack)
            })
        network.lostAddresses = lost.flatMap { IPv4Address($0) }.map { [$0] }
        let table = NameTable(NameState(NetworkState(networks: [network]), nodeID: "n2"))
        return try NameTableTests.addresses(name, in: table.view(of: [NameScope.stack("shop").id(on: "n"), "n"]))
    }

    @Test(arguments: ["slot-1.db", "slot-1.shop_db", "slot-1.db.inner"])
    func nameLeadsToATaskThatIsNotReady(name: String) throws {
        #expect(try resolve(name, tasks: [false]) == ["10.0.1.11"])
    }

    @Test func readyTaskOfASlotIsPreferred() throws {
        #expect(try resolve("slot-1.db", tasks: [false, true]) == ["10.0.1.12"])
    }

    @Test func successorOfALostTaskHasTheNameBeforeItIsReady() throws {
        #expect(try resolve("slot-1.db", tasks: [false, false], lost: "10.0.1.11") == ["10.0.1.12"])
    }
}
