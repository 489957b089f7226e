import Glibc
import Platform
import Testing

@testable import Overlay

struct SocketDiagSessionTests {
    /// An `inet_diag_msg` from port 8000 to port 33284, up to its cookie.
    private func message(_ family: Int32, remote: [UInt8]) -> [UInt8] {
        let head: [UInt8] = [UInt8(family), 1, 0, 0, 0x1f, 0x40, 0x82, 0x04]
        return head + [UInt8](repeating: 0, count: 16) + remote + [UInt8](repeating: 0, count: 28 - remote.count)
    }

    @Test func connectionsOverIPv4AreFoundInSocketsOfBothFamilies() throws {
        let mapped = [UInt8](repeating: 0, count: 10) + [0xff, 0xff, 10, 0, 1, 2]
        for bytes in [message(AF_INET, remote: [10, 0, 1, 2]), message(AF_INET6, remote: mapped)] {
            let connection = try #require(SocketDiagSession.Connection(bytes[...]))
            #expect(connection.remoteAddress == IPv4Address(10, 0, 1, 2))
            #expect([connection.localPort, connection.remotePort] == [8000, 33284])
            for length in bytes.indices { #expect(SocketDiagSession.Connection(bytes[..<length]) == nil) }
        }
        #expect(SocketDiagSession.Connection(message(AF_INET6, remote: [0xfd])[...]) == nil)
    }
}
