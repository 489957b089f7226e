import Glibc
import TestSupport
import Testing

@testable import Platform

@Suite struct ListeningSocketTests {
    private static let title = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt"

    @Test func connectionWaitsUntilItIsAccepted() async throws {
        let listener = Descriptor(owning: socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0))
        let bound = try SocketAddress.ipv4(.loopback, 0).withSockaddr { bind(listener.rawValue, $0, $1) }
        #expect(bound == 0)
        #expect(listen(listener.rawValue, 8) == 0)
        let address = try SocketAddress.local(of: listener.rawValue)
        func pending() throws -> [UInt32] {
            try ListeningSocket.all(in: "/proc/self/net").filter { $0.port == address.port }.map(\.pending)
        }
        #expect(try pending() == [0])
        let client = Descriptor(owning: socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0))
        let connected = try address.withSockaddr { connect(client.rawValue, $0, $1) }
        #expect(connected == 0)
        // The client may know of the connection before the listener does.
        try await eventually { try pending() == [1] }
        let accepted = Descriptor(owning: accept(listener.rawValue, nil, nil))
        #expect(try pending() == [0])
        // Both are open until here.
        let isAnother = accepted.rawValue != listener.rawValue
        #expect(isAnother)
    }

    @Test func socketsOfBothIPVersionsAreRead() {
        let table = """
            \(Self.title)
               0: 00000000:0050 00000000:0000 0A 00000000:00000003 00:00000000 00000000     0        0 1 1
               1: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 2 1
               2: 0100007F:0051 0100007F:A0F0 01 00000000:00000009 00:00000000 00000000     0        0 3 1
               3: 00000000000000000000000000000000:01BB 00000000000000000000000000000000:0000 0A 00000000:00000001 00:0 0
            """
        let sockets = ListeningSocket.read(table)
        #expect(sockets.map(\.port) == [80, 8080, 443])
        #expect(sockets.map(\.pending) == [3, 0, 1])
    }

    @Test func connectedDatagramSocketsServeNobodyElse() {
        let table = """
            \(Self.title)
              12: 0100007F:1388 0100007F:0035 01 00000000:00000000 00:00000000 00000000     0        0 1 2
              13: 00000000:1F90 00000000:0000 07 00000000:00000000 00:00000000 00000000     0        0 2 2
            """
        #expect(ListeningSocket.read(table, datagrams: true).map(\.port) == [8080])
        #expect(ListeningSocket.read(table).isEmpty)
    }

    @Test(arguments: [
        "", " ", "torn", "0: 00000000:0050", "0: 00000000:0050 00000000:0000 0A",
        "0: 00000000 00000000:0000 0A 00000000:00000000",
        "0: 00000000:XXXX 00000000:0000 0A 00000000:00000001", "0: 00000000:10050 00000000:0000 0A 00000000:00000001",
        "0: 00000000: 00000000:0000 0A 00000000:00000001", "0: 00000000:0050 00000000:0000 0A 00000000:0000",
        "0: 00000000:0050 00000000:0000 0A 00000000", "0: 00000000:0050 00000000:0000 0A 00000000:-0000001",
    ])
    func damagedLinesAreSkipped(_ line: String) {
        let whole = "1: 00000000:0016 00000000:0000 0A 00000000:00000000 00:00000000"
        #expect(ListeningSocket.read([Self.title, line, whole].joined(separator: "\n")).map(\.port) == [22])
    }

    @Test func folderWithoutTablesHasNoSockets() throws {
        #expect(try ListeningSocket.all(in: "/proc/self/net/none").isEmpty)
    }
}
