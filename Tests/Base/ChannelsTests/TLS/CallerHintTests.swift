import Platform
import TestSupport
import Testing

@testable import Channels

@Suite struct CallerHintTests {
    private struct Outcome {
        /// The client's; nil if its handshake is done.
        var failure: TLSError?
        /// Bytes of the server's first answer.
        var answered: Int
        var server: Certificate?
    }

    private static func handshake(
        _ hint: CallerHint?, with context: TLSContext? = nil, turningAgentsAway: Bool = false
    ) throws -> Outcome {
        var client = TLSSession(.client(try #require(TLSPair.client)), hint: hint)
        let credentials = try #require(TLSPair.server)
        var server = TLSSession(context ?? .server(credentials), turnsAgentsAway: turningAgentsAway)
        _ = client.handshake()
        server.feed(client.takeOutgoing())
        _ = server.handshake()
        let answer = server.takeOutgoing()
        client.feed(answer)
        switch client.handshake() {
        case .done: return Outcome(answered: answer.count, server: client.peerCertificate())
        case .failed(let error): return Outcome(failure: error, answered: answer.count)
        case .needsInput: return Outcome(failure: .truncated, answered: answer.count)
        }
    }

    @Test(arguments: [CallerHint.member, .agent]) func membersAreNotSentTheRoot(hint: CallerHint) throws {
        let context = TLSContext.server(try #require(TLSPair.server))
        let hinted = try Self.handshake(hint, with: context)
        #expect(hinted.server == TLSPair.server?.certificate)
        // The same context still sends it to others. Signatures differ by a few bytes.
        let plain = try Self.handshake(nil, with: context)
        #expect(abs(plain.answered - hinted.answered - TLSPair.authority.root.der.count) < 16)
    }

    @Test func onlyAgentsAreTurnedAway() throws {
        let agent = try Self.handshake(.agent, turningAgentsAway: true)
        // One alert, and no certificate.
        #expect(agent.failure == .turnedAway && agent.answered == 7)
        for hint in [CallerHint.member, nil] {
            #expect(try Self.handshake(hint, turningAgentsAway: true).server == TLSPair.server?.certificate)
        }
        #expect(ChannelPurpose.allCases.filter { CallerHint(for: $0) == .agent } == [.dispatch])
    }

    /// As a node of an earlier version does.
    @Test func aServerThatKnowsNoHintsIgnoresThem() throws {
        let credentials = try #require(TLSPair.server)
        let context = try TLSContext.apiServer(
            key: credentials.key, chain: [credentials.certificate], clientRoots: credentials.roots)
        #expect(try Self.handshake(.agent, with: context).server == credentials.certificate)
    }

    @Test func aHintMakesNoServerTrusted() throws {
        let other = try TestCertificates.credentials(of: .make(clusterID: "c1"), "m1", .manager)
        let outcome = try Self.handshake(.member, with: .server(other))
        #expect(outcome.failure == .untrusted("unable to get local issuer certificate"))
    }
}
