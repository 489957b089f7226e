import Channels
import HTTP
import Model
import Platform

/// A member's end of a notice channel.
struct NoticeHost: Sendable {
    let loop: EventLoop
    let whereabouts: Whereabouts
    /// The managers that this node knows.
    let managers: @Sendable () async -> [ManagerEndpoint]
    /// Notes that a node leaves; nil on a worker, which cannot.
    var leave: (@Sendable (_ nodeID: String) async throws -> NoticeAnswer)?
    /// Notes an excluded machine, and returns whether this node leads; nil on a worker.
    var exclude: (@Sendable (_ nodeID: String, _ address: String) async -> Bool)?

    enum Limits {
        /// For the notice after the handshake, and for its answer.
        static let answer: Duration = .seconds(5)
    }

    func serve(_ channel: Channel) async {
        do {
            let notice = try await channel.closing(after: Limits.answer, loop) {
                try await channel.receive(json: Notice.self)
            }
            guard let notice else { return }
            try await channel.send(json: await answer(notice, on: channel))
        } catch {
            Logger("notice").debug("a notice was not answered", ["node": channel.peer.nodeID, "error": "\(error)"])
        }
    }

    private func answer(_ notice: Notice, on channel: Channel) async -> NoticeAnswer {
        let peer = channel.peer
        switch notice {
        case .origin: return .origin(channel.origin?.unmapped.description ?? "")
        case .managers(let told):
            // A worker could send all others to addresses where nobody answers.
            if peer.role == .manager { whereabouts.note(told) }
            return .managers(await managers())
        case .excluded:
            let isNoted = await exclude?(peer.nodeID, channel.origin?.unmapped.hostText ?? "") == true
            return isNoted ? .noted : .refused("another manager leads")
        case .leaving:
            guard let leave else { return .refused("this node is a worker") }
            do { return try await leave(peer.nodeID) } catch {
                return .refused(HTTPError(describing: error).message)
            }
        }
    }
}

extension ClusterLinks {
    /// The managers that the member at an address knows; itself if it is one.
    ///
    /// Managers of all versions take a dispatch channel. A worker that has a port answers notices.
    func managers(knownAt address: String) async throws -> [ManagerEndpoint] {
        do {
            let channel = try await open(.dispatch, to: address)
            defer { channel.close() }
            return [ManagerEndpoint(nodeID: channel.peer.nodeID, address: address)]
        } catch ChannelError.worker {
            return try await managers(knownByWorkerAt: address)
        }
    }

    /// The managers that a worker knows.
    ///
    /// - Parameter own: managers to tell it of.
    func managers(knownByWorkerAt address: String, telling own: [ManagerEndpoint] = []) async throws
        -> [ManagerEndpoint]
    {
        guard case .managers(let known) = try await ask(.managers(own), at: address) else {
            throw ChannelError.malformed("the answer to a notice")
        }
        return Array(known.prefix(Whereabouts.Limits.found))
    }

    /// The address from which a member sees this node's connections come.
    func origin(seenAt address: String, by nodeID: String) async throws -> SocketAddress {
        guard case .origin(let origin) = try await ask(.origin, at: address, expecting: nodeID) else {
            throw ChannelError.malformed("the answer to a notice")
        }
        return try Self.parse(origin)
    }

    /// Tells the leader that this node leaves.
    func announceLeaving(to leader: ManagerEndpoint) async throws {
        try await tell(.leaving, at: leader.address, expecting: leader.nodeID)
    }

    /// Tells the manager at an address that this machine is excluded. Throws unless it leads.
    func announceExclusion(at address: String) async throws { try await tell(.excluded, at: address) }

    private func tell(_ notice: Notice, at address: String, expecting nodeID: String? = nil) async throws {
        switch try await ask(notice, at: address, expecting: nodeID) {
        case .noted: return
        case .refused(let reason): throw ChannelError.refused(Terminal.harmless(reason))
        case .managers, .origin: throw ChannelError.malformed("the answer to a notice")
        }
    }

    private func ask(_ notice: Notice, at address: String, expecting nodeID: String? = nil) async throws -> NoticeAnswer
    {
        let channel = try await open(.notice, to: address, expecting: nodeID)
        defer { channel.close() }
        let answer = try await channel.closing(after: NoticeHost.Limits.answer, loop) {
            try await channel.send(json: notice)
            return try await channel.receive(json: NoticeAnswer.self)
        }
        guard let answer else { throw ChannelError.truncated }
        return answer
    }
}
