import Foundation
import Platform
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15)), .enabled(if: Probe.canCreateNetworkNamespaces)) struct NetworkNamespaceTests {
    @Test func loopbackIsUpAndSocketsStayBound() async throws {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test-netns")
        defer { loop.stop() }
        let namespace = try NetworkNamespace.create(at: folder.file("ns"))
        #expect(namespace.exists)
        #expect(throws: SystemError.self) { try NetworkNamespace.create(at: folder.file("ns")) }
        let listener = try namespace.run {
            try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { stream in stream.close() }
        }
        let connecting: @Sendable () throws -> Int32 = {
            let descriptor = Descriptor(owning: try checked(socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0), "socket"))
            try checked(
                try listener.address.withSockaddr { connect(descriptor.rawValue, $0, $1) }, "connect")
            return descriptor.release()
        }
        // The same address elsewhere is another machine's.
        let elsewhere = try NetworkNamespace.create(at: folder.file("elsewhere"))
        defer { try? elsewhere.remove() }
        await #expect(throws: SystemError.self) { try await elsewhere.perform(connecting) }
        let descriptor = try await namespace.perform(connecting)
        let stream = try SocketStream(adopting: Descriptor(owning: descriptor), loop: loop)
        #expect(try await stream.read(upTo: 1).isEmpty)
        listener.close()
        try namespace.remove()
        try namespace.remove()
        #expect(!namespace.exists)
        #expect(throws: SystemError.self) { try namespace.run {} }
    }
}
