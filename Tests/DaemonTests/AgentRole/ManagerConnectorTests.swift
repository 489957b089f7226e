import Agent
import Channels
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(15))) struct ManagerConnectorTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private static func links(_ nodeID: String, _ role: PeerIdentity.Role, _ loop: EventLoop) throws -> ClusterLinks {
        let credentials = try TestCertificates.credentials(of: authority, nodeID, role)
        return ClusterLinks(CurrentCredentials(credentials), loop: loop) { _, _ in nil }
    }

    private static func manager(_ nodeID: String, _ loop: EventLoop, isBusy: Bool = false) throws -> ChannelListener {
        var authentication = try links(nodeID, .manager, loop).authentication
        authentication.turnsAgentsAway = { isBusy }
        return try ChannelListener(
            on: .ipv4(.loopback, 0), authentication: authentication, loop: loop
        ) { channel in while (try? await channel.receiveBytes()) ?? nil != nil {} }
    }

    /// Hosts without power: never a word is said. They count who has begun to speak to them.
    private final class Silent: Sendable {
        let listeners: [SocketListener]
        private let state: Held
        var heard: Int { state.heard.withLock { $0 } }
        var addresses: [SocketAddress] { listeners.map(\.address) }

        private final class Held: Sendable {
            let streams = Mutex<[SocketStream]>([])
            let heard = Mutex(0)
        }

        init(_ count: Int, _ loop: EventLoop) throws {
            let held = Held()
            state = held
            listeners = try (0..<count).map { _ in
                try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { stream in
                    held.streams.withLock { $0.append(stream) }
                    // Ends with the stream.
                    Task { if try await !stream.read(upTo: 1).isEmpty { held.heard.withLock { $0 += 1 } } }
                }
            }
        }
    }

    /// Lets as many head starts pass as there are managers without power, each once its manager has been asked. The host of the first one
    /// has answered, so it may be a leader that has much to do.
    private static func passHeadStarts(_ clock: HandClock, _ gone: Silent) async throws {
        for asked in 1...gone.listeners.count {
            try #require(try await eventually { gone.heard == asked && clock.sleeping == 1 })
            clock.advance(by: ManagerConnector.Limits.headStart)
            guard asked == 1 else { continue }
            try #require(try await eventually { clock.sleeping == 1 })
            #expect(gone.heard == 1)
            clock.advance(by: ManagerConnector.usualTurn)
        }
    }

    private func connect(
        _ loop: EventLoop, to managers: [SocketAddress], known: [SocketAddress] = []
    ) async throws {
        let endpoints = { (addresses: [SocketAddress]) in
            addresses.map { ManagerEndpoint(nodeID: "m", address: "\($0)") }
        }
        let (first, others) = (endpoints(managers), endpoints(known))
        let connector = ManagerConnector(links: try Self.links("w1", .worker, loop)) { others }
        try await connector.connect(to: first).close()
    }

    /// Found missing in CI: a worker went through five managers without power, 3 s each, and was taken for down before it came
    /// to the one that was back.
    @Test func silentManagersCostTheirHeadStartAlone() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "connector", time: clock)
        defer { loop.stop() }
        let gone = try Silent(4, loop)
        let manager = try Self.manager("m1", loop)
        defer { manager.close() }
        async let connected: Void = connect(
            loop, to: Array(gone.addresses.prefix(3)), known: [gone.addresses[3], manager.address])
        // No more time passes than that.
        try await Self.passHeadStarts(clock, gone)
        try await connected
    }

    @Test func theLeaderOfALargeClusterHasALongerTurn() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "connector", time: clock)
        defer { loop.stop() }
        let busy = try Silent(2, loop)
        let turn = DispatchLimits.turn(heartbeat: .seconds(10))
        #expect(turn == .seconds(20) && ManagerConnector.usualTurn == .seconds(5))
        let connector = ManagerConnector(links: try Self.links("w1", .worker, loop)) { [] }
        let managers = busy.addresses.map { ManagerEndpoint(nodeID: "m", address: "\($0)") }
        let connecting = Task { try await connector.connect(to: managers, turn: turn) }
        defer { connecting.cancel() }
        for pause in [ManagerConnector.Limits.headStart, turn - .seconds(1), .seconds(1)] {
            try #require(try await eventually { busy.heard == 1 && clock.sleeping == 1 })
            clock.advance(by: pause)
        }
        #expect(try await eventually { busy.heard == 2 })
    }

    @Test func allSilentEndsAfterOneTimeout() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "connector", time: clock)
        defer { loop.stop() }
        let gone = try Silent(4, loop)
        let connecting = Task { try await connect(loop, to: gone.addresses) }
        try await Self.passHeadStarts(clock, gone)
        clock.advance(by: ManagerConnector.Limits.patience)
        let error = await #expect(throws: NoManager.self) { try await connecting.value }
        #expect(error?.reasons.count == 4)
    }

    @Test func refusedConnectionsCostNoTime() async throws {
        let loop = try EventLoop(name: "connector", time: HandClock())
        defer { loop.stop() }
        // So many that their head starts together would be longer than a connection may take.
        let refusing = try (0..<30).map { _ in try ClosedPort.make() }
        let manager = try Self.manager("m1", loop)
        defer { manager.close() }
        #expect(ManagerConnector.Limits.headStart * refusing.count > ClusterLinks.Limits.connect * 2)
        try await connect(loop, to: refusing + [manager.address])
        await #expect(throws: NoManager.self) { try await connect(loop, to: refusing) }
    }

    @Test func connectingWithoutManagersFails() async throws {
        let loop = try EventLoop(name: "connector", time: HandClock())
        defer { loop.stop() }
        let error = await #expect(throws: NoManager.self) { try await connect(loop, to: []) }
        #expect(error.map { "\($0)" } == "no manager is known")
    }

    @Test func anAgentThatIsTurnedAwayAsksTheNextManagerAtOnce() async throws {
        let loop = try EventLoop(name: "connector", time: HandClock())
        defer { loop.stop() }
        let (follower, leader) = (try Self.manager("m1", loop, isBusy: true), try Self.manager("m2", loop))
        defer { for manager in [follower, leader] { manager.close() } }
        try await connect(loop, to: [follower.address, leader.address])
        let worker = try ChannelListener(
            on: .ipv4(.loopback, 0), authentication: Self.links("w2", .worker, loop).authentication, loop: loop
        ) { _ in }
        defer { worker.close() }
        let refused = await #expect(throws: NoManager.self) {
            try await connect(loop, to: [follower.address, worker.address])
        }
        #expect(refused?.isCrowded == false)
        // No manager is slow, so the leader may be one that the node has to search for.
        let error = await #expect(throws: NoManager.self) { try await connect(loop, to: [follower.address]) }
        #expect(error?.isCrowded == false && error?.reasons == ["\(follower.address): \(TLSError.turnedAway)"])
    }

    @Test func anAgentPausesIfTheLeaderIsCrowded() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "connector", time: clock)
        defer { loop.stop() }
        let (follower, leader) = (try Self.manager("m1", loop, isBusy: true), try Silent(1, loop))
        defer { follower.close() }
        let connecting = Task { try await connect(loop, to: [follower.address] + leader.addresses) }
        let (headStart, turn) = (ManagerConnector.Limits.headStart, ManagerConnector.usualTurn)
        // Two head starts and the wait for the last manager, then that wait and the leader's turn.
        try #require(try await eventually { leader.heard == 1 && clock.sleeping == 3 })
        clock.advance(by: headStart)
        try #require(try await eventually { clock.sleeping == 2 })
        clock.advance(by: turn - headStart)
        let ended = clock.monotonic
        let result = Mutex<Duration?>(nil)
        let waiting = Task {
            _ = await connecting.result
            result.withLock { $0 = clock.monotonic }
        }
        try await clock.advance(by: turn / 100) { result.withLock { $0 != nil } }
        await waiting.value
        #expect(try #require(result.withLock { $0 }) - ended >= turn / 4)
        let error = await #expect(throws: NoManager.self) { try await connecting.value }
        #expect(error?.isCrowded == true)
    }
}

extension ManagerConnector {
    /// In a cluster with the usual heartbeat period.
    static let usualTurn = DispatchLimits.turn(heartbeat: DispatchLimits.heartbeatPeriod)

    func connect(to managers: [ManagerEndpoint]) async throws -> any DispatcherConnection {
        try await connect(to: managers, turn: Self.usualTurn)
    }
}
