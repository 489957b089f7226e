import Model
import Platform
import Testing

@testable import Store

@Suite struct NodeAddressWriteTests {
    private let store = Store()

    private func network(_ addresses: [String: String]) -> Network {
        let labels: [String: String] = ["NodeAddresses": "{", "a": #""NodeAddresses":{"x":"y"}"#]
        var network = Network(id: "i", createdAt: start, name: "ingress", ingress: true, labels: labels)
        network.nodeAddresses = addresses
        return network
    }

    /// Writes the addresses, checks the row and its bytes, and returns the kind of the command.
    private func write(_ addresses: [String: String], knowsRecords: Bool = true) throws -> String {
        var transaction = Transaction(store.snapshot, at: start)
        try transaction.put(network(addresses))
        let command = try #require(try transaction.commands(knowsRecords: knowsRecords).first)
        _ = try store.apply(index: store.applied.index + 1, term: 1, command: command.encoded)
        let table = store.snapshot.table(Network.self)
        let row = try #require(table.row("i"))
        var expected = network(addresses)
        expected.version = ObjectVersion(index: row.version)
        #expect(store.snapshot.get(Network.self, "i") == expected)
        #expect(try table.schema.decode(row.encoded, row.version).anyObject as? Network == expected)
        return command.kind
    }

    @Test func onlyAdditionsAreWrittenWithoutTheOtherAddresses() throws {
        let odd = "m\"}\\"
        #expect(try write([:]) == "objects")
        #expect(try write([odd: "1"]) == "objects")
        #expect(try write([odd: "1", "a": "2", "z": "3"]) == "objects-4")
        #expect(try write([odd: "1", "a": "2", "z": "3", "b": "4"]) == "objects-4")
        #expect(try write(["a": "2"]) == "objects")
        #expect(try write(["a": "9", "b": "4"]) == "objects")
        #expect(try write(["b": "4", "c": "5", "d": "6"]) == "objects")
        #expect(try write(["b": "4", "c": "5", "d": "6", "e": "7"], knowsRecords: false) == "objects")
    }

    @Test(arguments: [[:], ["a": "2"]] as [[String: String]])
    func progressWithoutNewNodesIsRefused(addresses: [String: String]) throws {
        let row = Row(network(["a": "1"]), version: 1, encoded: try ObjectCoding.encode(network(["a": "1"])))
        let progress = try ObjectCoding.encode(network(addresses))
        #expect(throws: StoreError.self) { try row.advanced(by: progress, version: 2) }
    }
}
