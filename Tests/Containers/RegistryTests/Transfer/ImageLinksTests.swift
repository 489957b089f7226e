import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Registry

@Suite(.timeLimit(.minutes(15))) struct ImageLinksTests {
    @Test(arguments: ["m2", nil])
    func aRequestToASilentLeaderEndsWhenTheLeaderChanges(to next: String?) async throws {
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let links = ImageLinks(loop: loop)
        let leader = Mutex<String?>("m1")
        links.connect(
            .init(
                dial: { _ in
                    leader.withLock { $0 = next }
                    try await Task.sleep(for: .seconds(3_600))
                    throw CancellationError()
                },
                find: { leader.withLock { $0 }.map { ManagerEndpoint(nodeID: $0, address: "192.0.2.1:2377") } }))
        let error = await #expect(throws: HTTPError.self) { try await links.askLeader(HTTPRequest(.get, "/")) }
        #expect(error?.status == .serviceUnavailable)
    }
}
