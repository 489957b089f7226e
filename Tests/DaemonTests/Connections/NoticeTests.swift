import Agent
import Channels
import Model
import Platform
import Raft
import Synchronization
import TestSupport
import Testing

@testable import Daemon

/// Members that find each other again after managers were replaced or have moved.
@Suite(.timeLimit(.minutes(15))) struct NoticeTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private static func credentials(_ nodeID: String, _ role: PeerIdentity.Role) throws -> CurrentCredentials {
        CurrentCredentials(try TestCertificates.credentials(of: authority, nodeID, role))
    }

    private static func links(_ nodeID: String, _ role: PeerIdentity.Role, _ loop: EventLoop) throws -> ClusterLinks {
        ClusterLinks(try credentials(nodeID, role), loop: loop) { _, _ in nil }
    }

    private static func worker(
        _ nodeID: String, knowing managers: [ManagerEndpoint], _ loop: EventLoop,
        whereabouts: Whereabouts = Whereabouts()
    ) throws -> WorkerPort {
        try WorkerPort(
            on: .ipv4(.loopback, 0), try credentials(nodeID, .worker), loop: loop, whereabouts: whereabouts
        ) { managers }
    }

    private static func manager(
        _ nodeID: String, _ loop: EventLoop, on address: SocketAddress = .ipv4(.loopback, 0),
        onMessage: @escaping @Sendable (Channel) -> Void = { _ in }
    ) throws -> ChannelListener {
        try ChannelListener(on: address, authentication: links(nodeID, .manager, loop).authentication, loop: loop) {
            channel in while (try? await channel.receiveBytes()) ?? nil != nil { onMessage(channel) }
        }
    }

    /// A worker was off while all managers were replaced: those that it knew are workers now, or gone.
    @Test func aFormerManagerSaysWhoManages() async throws {
        let loop = try EventLoop(name: "notice", time: HandClock())
        defer { loop.stop() }
        let manager = try Self.manager("m4", loop)
        defer { manager.close() }
        let former = try Self.worker(
            "m1", knowing: [ManagerEndpoint(nodeID: "m4", address: "\(manager.address)")], loop)
        defer { former.close() }
        let known = [
            ManagerEndpoint(nodeID: "m1", address: "\(former.address)"),
            ManagerEndpoint(nodeID: "m2", address: "\(try ClosedPort.make())"),
        ]
        let links = try Self.links("w1", .worker, loop)
        let whereabouts = Whereabouts()
        let search = ManagerSearch(links: links, whereabouts: whereabouts) { [] }
        let connector = ManagerConnector(links: links, known: { known }, whereabouts: whereabouts, search: search)
        try await connector.connect(to: []).close()
        #expect(whereabouts.found.map(\.nodeID) == ["m4"] && search.advice == nil)
    }

    /// None of the managers that it knew is in the cluster any more, but another worker is.
    @Test func anyOtherMemberWillDo() async throws {
        let loop = try EventLoop(name: "notice", time: HandClock())
        defer { loop.stop() }
        let manager = try Self.manager("m4", loop)
        defer { manager.close() }
        let other = try Self.worker("w2", knowing: [ManagerEndpoint(nodeID: "m4", address: "\(manager.address)")], loop)
        defer { other.close() }
        let gone = "\(try ClosedPort.make())"
        let links = try Self.links("w1", .worker, loop)
        let search = ManagerSearch(links: links, whereabouts: Whereabouts()) { [address = other.address] in
            ["\(address)"]
        }
        let connector = ManagerConnector(
            links: links, known: { [ManagerEndpoint(nodeID: "m1", address: gone)] }, search: search)
        try await connector.connect(to: []).close()
    }

    @Test func searchAdvisesReconnectWhenNobodyResponds() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "notice", time: clock)
        defer { loop.stop() }
        let gone = "\(try ClosedPort.make())"
        let search = ManagerSearch(links: try Self.links("w1", .worker, loop), whereabouts: Whereabouts()) { [] }
        #expect(await search.run(besides: [gone]).isEmpty && search.advice == nil)
        clock.advance(by: ManagerSearch.Limits.patience)
        #expect(await search.run(besides: [gone]).isEmpty)
        #expect(search.advice?.contains(gone) == true && search.advice?.contains("clusterctl reconnect HOST") == true)
        search.end()
        #expect(search.advice == nil)
    }

    /// A worker could send all others to where nobody answers.
    @Test func onlyAManagersWordIsTaken() async throws {
        let loop = try EventLoop(name: "notice", time: HandClock())
        defer { loop.stop() }
        let whereabouts = Whereabouts()
        let port = try Self.worker("w2", knowing: [], loop, whereabouts: whereabouts)
        defer { port.close() }
        let told = [
            ManagerEndpoint(nodeID: "m9", address: "192.0.2.9:2377"), ManagerEndpoint(nodeID: "m8", address: "x"),
        ]
        _ = try await Self.links("w1", .worker, loop).managers(knownByWorkerAt: "\(port.address)", telling: told)
        #expect(whereabouts.found.isEmpty)
        _ = try await Self.links("m1", .manager, loop).managers(knownByWorkerAt: "\(port.address)", telling: told)
        #expect(whereabouts.found == [told[0]])
        await #expect(throws: ChannelError.refused("this node is a worker")) {
            try await Self.links("w1", .worker, loop)
                .announceLeaving(to: ManagerEndpoint(nodeID: "w2", address: "\(port.address)"))
        }
    }

    @Test func damagedNoticesAreDropped() async throws {
        let loop = try EventLoop(name: "notice", time: HandClock())
        defer { loop.stop() }
        let port = try Self.worker("w2", knowing: [], loop)
        defer { port.close() }
        let links = try Self.links("m1", .manager, loop)
        for text in ["", "{", "{}", "[]", #"{"managers":{"_0":[{"nodeID":1}]}}"#, #"{"unknown":{}}"#] {
            let channel = try await links.open(.notice, to: "\(port.address)")
            // Another type of frame too.
            try await channel.send(Frame(type: text.isEmpty ? 3 : 1, payload: [UInt8](text.utf8)))
            #expect(try await channel.receive() == nil, "\(text)")
        }
        #expect(try await links.managers(knownAt: "\(port.address)").isEmpty)
    }

    /// Two managers, and one got another address: without an answer to it there, there would be no majority to note that.
    @Test func raftFollowsAMemberThatMoved() async throws {
        let loop = try EventLoop(name: "notice", time: HandClock())
        defer { loop.stop() }
        let received = Mutex(0)
        let moved = try Self.manager("m1", loop) { _ in received.withLock { $0 += 1 } }
        defer { moved.close() }
        let whereabouts = Whereabouts()
        let links = RaftLinks(links: try Self.links("m2", .manager, loop), known: [], whereabouts: whereabouts)
        defer { links.close() }
        // Another node may have its former address, or tell lies about it.
        let other = try Self.manager("m3", loop)
        defer { other.close() }
        whereabouts.note([
            ManagerEndpoint(nodeID: "m1", address: "\(other.address)"),
            ManagerEndpoint(nodeID: "m1", address: "\(moved.address)"),
        ])
        let (here, there) = (NodeID(of: "m2"), NodeID(of: "m1"))
        let former = "\(try ClosedPort.make())"
        links.send(Message(from: here, to: there, term: 1, body: .timeoutNow), to: there, address: former)
        try await eventually { received.withLock { $0 } == 1 }
    }

    @Test func whereaboutsAreFewAndCorrected() {
        let whereabouts = Whereabouts()
        let place = NodePlace(advertise: .ipv4(.loopback, 7), dataPath: .loopback)
        #expect(whereabouts.place("m1", at: place, problem: nil) && !whereabouts.place("m1", at: place, problem: nil))
        #expect(whereabouts.place("m1", at: place, problem: "x"))
        let told = [
            ManagerEndpoint(nodeID: "m1", address: "10.0.0.1:1"), ManagerEndpoint(nodeID: "m2", address: "10.0.0.2:1"),
        ]
        #expect(whereabouts.corrected(told).map(\.address) == ["127.0.0.1:7", "10.0.0.2:1"])
        whereabouts.note(told)
        #expect(whereabouts.found == [told[1]])
        whereabouts.note((0..<200).map { ManagerEndpoint(nodeID: "n\($0)", address: "10.0.0.3:\($0 + 1)") })
        #expect(whereabouts.found.count == Whereabouts.Limits.found)
    }
}
