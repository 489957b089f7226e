package import Channels
package import Model
package import Platform
import Synchronization

/// An agent's idle dispatch channels to the followers of a large cluster.
///
/// A follower that becomes the leader says so on its channel, and the agent registers there. The new leader is spared thousands of
/// handshakes at once, and the agent need not notice by itself that the former leader is lost.
package final class StandbyChannels: Sendable {
    /// A channel on which a manager has said that it leads.
    package typealias Invitation = (channel: Channel, address: String)

    enum Limits {
        /// The followers of a cluster with seven managers.
        static let channels = 6
        /// Each channel is opened at a random moment within so many heartbeat periods, which grow with the cluster.
        static let spread = 3
    }

    private struct State {
        /// The tasks that keep a channel to each follower.
        var keepers: [ManagerEndpoint: Task<Void, Never>] = [:]
        var openCount = 0
        /// The channel of the session, and when its manager was last heard.
        var session: (channel: Channel, heard: Duration)?
        var period = DispatchLimits.heartbeatPeriod
        var invitation: Invitation?
        var onInvitation = Signal()

        mutating func keepOnly(where isWanted: (ManagerEndpoint) -> Bool) {
            for (manager, keeper) in keepers where !isWanted(manager) {
                keeper.cancel()
                keepers[manager] = nil
            }
        }
    }

    private let time: any TimeSource
    private let open: @Sendable (ManagerEndpoint) async throws -> Channel
    private let state = Mutex(State())

    /// - Parameter open: opens a dispatch channel to exactly this manager.
    package init(time: any TimeSource, open: @escaping @Sendable (ManagerEndpoint) async throws -> Channel) {
        self.time = time
        self.open = open
    }

    convenience init(_ links: ClusterLinks) {
        self.init(time: links.loop.time) { try await links.open(.dispatch, to: $0.address, expecting: $0.nodeID) }
    }

    /// The number of channels that are open.
    package var count: Int { state.withLock { $0.openCount } }

    /// Follows the messages that a manager sends on the channel of the agent's session.
    package func note(_ message: ManagerMessage, on channel: Channel) {
        state.withLock { state in
            switch message {
            case .registered(let session):
                state.session = (channel, time.monotonic)
                state.period = .nanoseconds(session.heartbeatPeriodNanoseconds)
                state.invitation = nil
                state.keepOnly { session.managers.contains($0) && $0.nodeID != channel.peer.nodeID }
            case .heartbeat(let nanoseconds):
                state.session?.heard = time.monotonic
                state.period = .nanoseconds(nanoseconds)
            case .managers(let managers): state.keepOnly(where: managers.contains)
            case .standBy(let managers):
                let followers = managers.filter { $0.nodeID != channel.peer.nodeID }.prefix(Limits.channels)
                state.keepOnly(where: followers.contains)
                for follower in followers where state.keepers[follower] == nil {
                    // Cancelled by `keepOnly`.
                    state.keepers[follower] = Task { await self.keep(follower) }
                }
                if !followers.isEmpty { channel.probeRarely() }
            default: break
            }
        }
    }

    /// Returns the channel of a new leader, after the session has ended; nil if the agent has to search for the leader.
    ///
    /// It waits up to half a heartbeat period for the election, but not beyond two periods of silence: the former leader may still
    /// lead, and marks the node down after three.
    package func takeInvitation() async -> Invitation? {
        let arrival = Signal()
        let wait = state.withLock { state -> Duration in
            guard let heard = state.session.take()?.heard, state.invitation == nil, state.openCount > 0 else {
                return .zero
            }
            state.onInvitation = arrival
            return min(state.period / 2, heard + state.period * 2 - time.monotonic)
        }
        if wait > .zero {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { [time] in try? await time.sleep(for: wait) }
                group.addTask { for await _ in arrival.wakes { break } }
                await group.next()
                group.cancelAll()
            }
        }
        return state.withLock { $0.invitation.take() }
    }

    /// Closes all channels.
    package func close() {
        state.withLock { state in
            state.keepOnly { _ in false }
            (state.session, state.invitation) = (nil, nil)
        }
    }

    private func keep(_ follower: ManagerEndpoint) async {
        while !Task.isCancelled {
            let period = max(state.withLock { $0.period }, DispatchLimits.heartbeatPeriod)
            try? await time.sleep(for: period * Limits.spread * Double.random(in: 0...1))
            guard !Task.isCancelled, let channel = try? await open(follower) else { continue }
            channel.probeRarely()
            state.withLock { $0.openCount += 1 }
            let message = try? await channel.receive(json: ManagerMessage.self)
            state.withLock { $0.openCount -= 1 }
            if case .managers? = message, let expiry = channel.certificate?.notAfter, expiry >= time.wall {
                accept((channel, follower.address))
            } else {
                channel.close()
            }
        }
    }

    /// Keeps the invitation, and ends the session with the former leader.
    private func accept(_ invitation: Invitation) {
        let former = state.withLock { state -> Channel? in
            // Checked under the lock that `keepOnly` runs under: a manager that is no longer listed invites nobody.
            guard !Task.isCancelled else { return nil }
            state.invitation = invitation
            state.onInvitation.wake()
            return state.session?.channel
        }
        former?.close()
    }
}
