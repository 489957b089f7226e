import Channels
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon

/// The leader's requests to nodes that it cannot connect to.
@Suite(.timeLimit(.minutes(15))) struct NodeConnectionsTests {
    /// A node that opens a connection for each question, as its agent does.
    private final class Node: Sendable {
        let server: HTTPServer
        let loop: EventLoop
        private let connections = Mutex<NodeConnections?>(nil)
        let asked = Mutex(0)

        init(_ loop: EventLoop, _ handler: @escaping HTTPHandler) {
            self.loop = loop
            server = HTTPServer(loop: loop, handler: handler)
        }

        func leader(answers: Bool = true) -> NodeConnections {
            let made = NodeConnections(loop: loop) { [self] nodeID in
                asked.withLock { $0 += 1 }
                guard answers, let leader = connections.withLock({ $0 }) else { return }
                let (near, far) = try SocketStream.pair(loop: loop)
                // They end with the connection.
                Task { await server.serve(far, peer: HTTPPeer(nodeID: "leader", role: "manager")) }
                Task { await leader.serve(near, of: nodeID) }
            }
            connections.withLock { $0 = made }
            return made
        }
    }

    @Test func aNodeAnswersOverConnectionsThatItOpens() async throws {
        let loop = try EventLoop(name: "nodes", time: HandClock())
        defer { loop.stop() }
        let node = Node(loop) { request in
            if request.upgradeProtocol != nil {
                return .hijack(request) { stream in
                    while case let bytes = try await stream.read(upTo: 100), !bytes.isEmpty {
                        try await stream.write(bytes.reversed())
                    }
                }
            }
            return .text("\(request.path) for \(request.peer.nodeID ?? "")")
        }
        let leader = node.leader()
        let client = leader.client(of: "n1", name: "host1")
        for _ in 0..<3 {
            let answer = try await client.send(HTTPRequest(.get, "/containers/a/json"))
            #expect(try await answer.body.collect(upTo: 100) == Array("/containers/a/json for leader".utf8))
        }
        #expect(node.asked.withLock { $0 } == 1, "an idle connection is used again")
        let stream = try #require(try await client.upgrade(HTTPRequest(.post, "/exec/a/start")).stream)
        try await stream.write([1, 2, 3])
        #expect(try await stream.read(upTo: 3) == [3, 2, 1])
        // It goes on, although nobody is asked any more.
        leader.close()
        try await stream.write([4, 5])
        #expect(try await stream.read(upTo: 3) == [5, 4])
        stream.close()
        try await eventually { leader.count(of: "n1") == 0 }
    }

    @Test func aNodeThatOpensNoneIsGivenUp() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "nodes", time: clock)
        defer { loop.stop() }
        let node = Node(loop) { _ in .text("") }
        let leader = node.leader(answers: false)
        let client = leader.client(of: "n1", name: "host1")
        let answer = Task { try await client.send(HTTPRequest(.get, "/containers/a/json")) }
        try await eventually { node.asked.withLock { $0 } == 1 }
        clock.advance(by: NodeConnections.Limits.answer)
        let error = await #expect(throws: HTTPError.self) { try await answer.value }
        #expect(error?.status == .gatewayTimeout && error?.message.contains("host1") == true)
        // It comes too late, and nobody waits for it.
        let (near, far) = try SocketStream.pair(loop: loop)
        await leader.serve(near, of: "n1")
        #expect(try await far.read(upTo: 1).isEmpty)
        #expect(leader.count(of: "n1") == 0)
    }

    @Test func waitingCallCanBeCancelled() async throws {
        let loop = try EventLoop(name: "nodes", time: HandClock())
        defer { loop.stop() }
        let node = Node(loop) { _ in .text("") }
        let leader = node.leader(answers: false)
        let client = leader.client(of: "n1", name: "host1")
        let answer = Task { try await client.send(HTTPRequest(.get, "/containers/a/json")) }
        try await eventually { node.asked.withLock { $0 } == 1 }
        answer.cancel()
        await #expect(throws: CancellationError.self) { try await answer.value }
    }
}
