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
    private func isWrittenAsProgress(_ addresses: [String: String]) throws -> Bool {
        var transaction = Transaction(store.snapshot, at: start)
        try transaction.put(network(addresses))
        let command = try #require(try transaction.commands().first)
        _ = try store.apply(index: store.applied.index + 1, term: 1, command: command.encoded)
        let table = store.snapshot.table(Network.self)
        let row = try #require(table.row("i"))
        var expected = network(addresses)
        expected.version = ObjectVersion(index: row.version)
        #expect(store.snapshot.get(Network.self, "i") == expected)
        #expect(try table.schema.decode(row.encoded, row.version).anyObject as? Network == expected)
        // The operation of the only write: 3 is progress.
        return command.payload.dropFirst(4).first == 3
    }

    @Test func onlyAdditionsAreWrittenWithoutTheOtherAddresses() throws {
        let odd = "m\"}\\"
        #expect(try isWrittenAsProgress([:]) == false)
        #expect(try isWrittenAsProgress([odd: "1"]) == false)
        #expect(try isWrittenAsProgress([odd: "1", "a": "2", "z": "3"]) == true)
        #expect(try isWrittenAsProgress([odd: "1", "a": "2", "z": "3", "b": "4"]) == true)
        #expect(try isWrittenAsProgress(["a": "2"]) == false)
        #expect(try isWrittenAsProgress(["a": "9", "b": "4"]) == false)
        #expect(try isWrittenAsProgress(["b": "4", "c": "5", "d": "6"]) == false)
    }

    @Test(arguments: [[:], ["a": "2"]] as [[String: String]])
    func progressWithoutNewNodesIsRefused(addresses: [String: String]) throws {
        let row = Row(network(["a": "1"]), version: 1, encoded: try ObjectCoding.encode(network(["a": "1"])))
        let progress = try ObjectCoding.encode(network(addresses))
        #expect(throws: StoreError.self) { try row.advanced(by: progress, version: 2) }
    }
}
