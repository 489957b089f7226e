import Agent
import Channels
import HTTP
import Model
import Platform
import Synchronization

/// How this node's agent reaches a manager: a dispatch channel to one that answers, the first ones preferred.
struct ManagerConnector: DispatcherConnector {
    let links: ClusterLinks
    /// Answers managers that ask about containers of this node; nil if none may.
    var containers: HTTPServer?
    /// The managers that the node knows of by itself, from its identity and, on a manager, as a member of the group: where
    /// to go when none of those that it was told of answers.
    let known: @Sendable () -> [ManagerEndpoint]
    /// Corrects what managers were told of: this node may be one, and at another address by now.
    var whereabouts = Whereabouts()
    /// Where to find managers when none of these responds.
    var search: ManagerSearch?
    /// Nil keeps no channels to followers.
    var standbys: StandbyChannels?

    enum Limits {
        /// How long a manager is alone with the question before the next one is asked beside it: one whose host is gone does
        /// not refuse, it is silent until `ClusterLinks.Limits.connect` (RFC 8305, section 5, does so with addresses).
        static let headStart: Duration = .milliseconds(250)
        /// How long a manager whose host has answered may take.
        static let patience: Duration = .seconds(25)
    }

    /// One address may have had several managers. Whoever answers there is good, if it is a manager of this cluster: a host may
    /// have been made anew, from a backup.
    ///
    /// - Parameter turn: the head start of the first manager whose host has answered.
    func connect(to managers: [ManagerEndpoint], turn: Duration) async throws -> any DispatcherConnection {
        if let invitation = await standbys?.takeInvitation() { return link(over: invitation, isInvited: true) }
        var seen: Set<String> = []
        let addresses = whereabouts.corrected(managers + known() + whereabouts.found).map(\.address)
            .filter { seen.insert($0).inserted }
        let answer: Answer
        do { answer = try await first(of: addresses, turn: turn) } catch let error as NoManager {
            guard !error.isCrowded else {
                // Thousands of nodes that came again at once would take the time that the leader needs for the others.
                try await links.loop.time.sleep(for: turn / 2 * Double.random(in: 0.5...1.5))
                throw error
            }
            let others = await search?.run(besides: addresses) ?? []
            guard !others.isEmpty else { throw error }
            answer = try await first(of: others, turn: turn)
        }
        return link(over: answer, isInvited: false)
    }

    func close() { standbys?.close() }

    private func link(over answer: Answer, isInvited: Bool) -> AgentLink {
        search?.end()
        return AgentLink(
            messenger: AgentMessenger(answer.channel), address: answer.address, isInvited: isInvited, links: links,
            containers: containers, standbys: standbys)
    }

    private typealias Answer = (channel: Channel, address: String)

    private enum Event: Sendable {
        case connected(Answer)
        case failed(Int, any Error)
        /// The head start of the address at this place is over.
        case overtaken(Int)
        /// Those that have refused may be back by now.
        case refusalsAreOld
    }

    /// The places of the managers whose hosts have answered.
    private final class Reached: Sendable {
        private let places = Mutex<Set<Int>>([])

        var count: Int { places.withLock { $0.count } }

        func add(_ place: Int) { places.withLock { _ = $0.insert(place) } }
        func contains(_ place: Int) -> Bool { places.withLock { $0.contains(place) } }
    }

    private func first(of addresses: [String], turn: Duration) async throws -> Answer {
        try await withThrowingTaskGroup(of: Event.self) { group in
            defer { group.cancelAll() }
            var reasons: [String] = []
            var begun = 0
            let reached = Reached()
            var hasHadTurn = false
            var wasTurnedAway = false
            /// The places of the managers that answered with a refusal.
            var refusing: Set<Int> = []
            var isCrowded: Bool { wasTurnedAway && reached.count > refusing.count }
            func askNext() {
                guard begun < addresses.count else { return }
                let place = begun
                begun += 1
                group.addTask { await ask(addresses[place], at: place) { reached.add(place) } }
                group.addTask {
                    try? await links.loop.time.sleep(for: Limits.headStart)
                    return .overtaken(place)
                }
            }
            askNext()
            while reasons.count < addresses.count, let event = try await group.next() {
                switch event {
                case .connected(let answer): return answer
                case .failed(let place, let error):
                    reasons.append("\(addresses[place]): \(error)")
                    if Self.isRefusal(error) { refusing.insert(place) }
                    if case TLSError.turnedAway = error { wasTurnedAway = true }
                    askNext()
                    // The last one is silent.
                    guard reasons.count == addresses.count - 1 else { continue }
                    group.addTask {
                        try? await links.loop.time.sleep(for: turn)
                        return .refusalsAreOld
                    }
                case .refusalsAreOld:
                    throw NoManager(
                        reasons: reasons + ["one accepts connections and does not respond"], isCrowded: isCrowded)
                case .overtaken(let place) where place < begun - 1: break
                case .overtaken(let place) where !hasHadTurn && reached.contains(place):
                    hasHadTurn = true
                    group.addTask {
                        try? await links.loop.time.sleep(for: turn)
                        return .overtaken(place)
                    }
                case .overtaken: askNext()
                }
            }
            throw NoManager(reasons: reasons, isCrowded: isCrowded)
        }
    }

    private func ask(_ address: String, at place: Int, onReached: () -> Void) async -> Event {
        do {
            let channel = try await links.open(
                .dispatch, to: address, patience: Limits.patience, onReached: onReached)
            return .connected((channel, address))
        } catch {
            return .failed(place, error)
        }
    }

    /// Whether the other end answered. A leader without time is silent, or closes the connection.
    private static func isRefusal(_ error: any Error) -> Bool {
        switch error {
        case TLSError.truncated, ChannelError.truncated, ChannelError.timedOut: false
        default: error is TLSError || error is ChannelError
        }
    }
}

/// No manager answers; what each said.
struct NoManager: Error, CustomStringConvertible {
    let reasons: [String]
    /// A follower turned the node away, and another manager took the connection without answering: many agents look for the
    /// leader. A search for other managers would only add handshakes.
    var isCrowded = false

    var description: String {
        reasons.isEmpty ? "no manager is known" : "no manager responds (\(reasons.joined(separator: "; ")))"
    }
}

/// The agent's end of a dispatch channel.
private struct AgentLink: DispatcherConnection {
    let messenger: AgentMessenger
    /// Where the manager answered.
    let address: String
    let isInvited: Bool
    let links: ClusterLinks
    let containers: HTTPServer?
    let standbys: StandbyChannels?

    private var channel: Channel { messenger.channel }

    func send(_ message: AgentMessage) async throws { try await messenger.send(message) }
    func receive() async throws -> ManagerMessage? {
        let message = try await messenger.receive()
        if let message { standbys?.note(message, on: channel) }
        return message
    }
    func close() { channel.close() }

    func serveContainerCalls() async throws {
        guard let containers else { return }
        // The same manager, whose certificate says that it is one.
        let manager = channel.peer.nodeID
        let calls = try await links.open(.containers, to: address, expecting: manager)
        await containers.serve(calls.stream, peer: HTTPPeer(nodeID: manager, role: calls.peer.role.word))
        calls.close()
    }
}
