import Agent
import Channels
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(15))) struct StandbyChannelsTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")
    private static let period = Duration.seconds(10)

    private static func links(_ nodeID: String, _ role: PeerIdentity.Role, _ loop: EventLoop) throws -> ClusterLinks {
        let credentials = try TestCertificates.credentials(of: authority, nodeID, role)
        return ClusterLinks(CurrentCredentials(credentials), loop: loop) { _, _ in nil }
    }

    /// A manager that keeps the channels that it accepts.
    private final class Port: Sendable {
        private final class Accepted: Sendable {
            /// The open channels, and the number of all handshakes.
            let state = Mutex<(open: [Channel], count: Int)>(([], 0))
        }

        let endpoint: ManagerEndpoint
        private let listener: ChannelListener
        private let accepted: Accepted

        var channels: [Channel] { accepted.state.withLock { $0.open } }
        var handshakes: Int { accepted.state.withLock { $0.count } }

        init(_ nodeID: String, _ loop: EventLoop) throws {
            let accepted = Accepted()
            self.accepted = accepted
            listener = try ChannelListener(
                on: .ipv4(.loopback, 0), authentication: links(nodeID, .manager, loop).authentication, loop: loop
            ) { channel in
                accepted.state.withLock { $0 = ($0.open + [channel], $0.count + 1) }
                while (try? await channel.receive()) != nil {}
                accepted.state.withLock { $0.open.removeAll { $0 === channel } }
            }
            endpoint = ManagerEndpoint(nodeID: nodeID, address: "\(listener.address)")
        }

        deinit { listener.close() }

        func send(_ message: ManagerMessage) async throws {
            try #require(try await eventually { channels.count == 1 })
            try await channels[0].send(json: message)
        }
    }

    /// An agent that has a session with `leader`, and stands by at `follower`.
    private struct Scene {
        let clock = HandClock(WallClock.now())
        let loop: EventLoop
        let leader: Port
        let follower: Port
        let standbys: StandbyChannels
        let connector: ManagerConnector
        let session: any DispatcherConnection

        var managers: [ManagerEndpoint] { [leader.endpoint, follower.endpoint] }

        init() async throws {
            // The loop's clock stands, so that no handshake takes too long.
            loop = try EventLoop(name: "standby", time: HandClock())
            (leader, follower) = (try Port("m1", loop), try Port("m2", loop))
            let links = try links("w1", .worker, loop)
            standbys = StandbyChannels(time: clock) {
                try await links.open(.dispatch, to: $0.address, expecting: $0.nodeID)
            }
            connector = ManagerConnector(links: links, known: { [] }, standbys: standbys)
            session = try await connector.connect(to: [leader.endpoint])
            try await tell(
                .registered(Session(id: "s1", heartbeatPeriodNanoseconds: period.nanoseconds, managers: managers)))
            try await tell(.standBy(managers))
            try await awaitStandby()
        }

        /// Has the leader send a message, and the agent receive it.
        func tell(_ message: ManagerMessage) async throws {
            try await leader.send(message)
            #expect(try await session.receive() == message)
        }

        func awaitStandby() async throws {
            try await clock.advance(by: period) { standbys.count == 1 && follower.channels.count == 1 }
            try await tell(.heartbeat(periodNanoseconds: period.nanoseconds))
        }

        func end() {
            connector.close()
            loop.stop()
        }
    }

    @Test func anInvitationEndsTheSessionAndNeedsNoHandshake() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        try await scene.follower.send(.managers(scene.managers.reversed()))
        #expect((try? await scene.session.receive()) == nil)
        let next = try await scene.connector.connect(to: scene.managers)
        #expect(next.isInvited && !scene.session.isInvited)
        let answer = ManagerMessage.registered(
            Session(id: "s2", heartbeatPeriodNanoseconds: Self.period.nanoseconds, managers: scene.managers))
        try await scene.follower.send(answer)
        #expect(try await next.receive() == answer)
        #expect(scene.leader.handshakes == 1 && scene.follower.handshakes == 1)
    }

    @Test func anAgentThatHasLostTheLeaderWaitsForTheElection() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        scene.session.close()
        async let next = scene.connector.connect(to: scene.managers)
        try #require(try await eventually { scene.clock.sleeping == 1 })
        try await scene.follower.send(.managers(scene.managers.reversed()))
        #expect(try await next.isInvited)
        #expect(scene.leader.handshakes == 1)
    }

    @Test func withoutAnInvitationTheAgentConnectsAfterHalfAPeriod() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        scene.session.close()
        async let next = scene.connector.connect(to: scene.managers)
        try #require(try await eventually { scene.clock.sleeping == 1 })
        #expect(scene.leader.handshakes == 1)
        scene.clock.advance(by: Self.period / 2)
        #expect(try await !next.isInvited)
    }

    @Test func afterTwoPeriodsOfSilenceTheAgentDoesNotWait() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        scene.clock.advance(by: Self.period * 2)
        #expect(try await !scene.connector.connect(to: scene.managers).isInvited)
    }

    @Test func aChannelThatTheFollowerClosesIsOpenedAgain() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        for channel in scene.follower.channels { channel.close() }
        try await scene.clock.advance(by: Self.period) { scene.follower.handshakes == 2 && scene.standbys.count == 1 }
        try await scene.tell(.heartbeat(periodNanoseconds: Self.period.nanoseconds))
    }

    @Test func theChannelToAManagerThatIsNoLongerListedIsClosed() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        try await scene.tell(.managers([scene.leader.endpoint]))
        try await eventually { scene.follower.channels.isEmpty && scene.standbys.count == 0 }
        #expect(await scene.standbys.takeInvitation() == nil)
    }

    @Test func aManagerWhoseCertificateHasExpiredInvitesNobody() async throws {
        let scene = try await Scene()
        defer { scene.end() }
        scene.clock.setWall(by: CertificateAuthority.nodeValidity * 2)
        try await scene.follower.send(.managers(scene.managers.reversed()))
        try await eventually { scene.follower.channels.isEmpty }
        // The session goes on.
        try await scene.tell(.heartbeat(periodNanoseconds: Self.period.nanoseconds))
    }
}
