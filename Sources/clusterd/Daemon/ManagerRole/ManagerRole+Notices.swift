import Channels
import Dispatcher
import HTTP
import Manager
import Model
import Planning
import Platform
import Raft
import Store

/// A manager's words with other members: where managers are, and who leaves.
extension ManagerRole {
    enum NoticeLimits {
        /// Between two calls to nodes that the leader has lost.
        static let interval: Duration = .seconds(5)
        /// Nodes that are called at once.
        static let calls = 16
    }

    var noticeHost: NoticeHost {
        NoticeHost(
            loop: environment.loops.cluster, whereabouts: environment.whereabouts,
            managers: { [weak self] in self?.endpoints() ?? [] },
            leave: { [weak self] nodeID in
                guard let self else { return .refused("this manager is stopping") }
                return try await self.note(leaving: nodeID)
            },
            exclude: { [manager] in await manager.note(ExcludedMachine(nodeID: $0, address: $1)) })
    }

    private func note(leaving nodeID: String) async throws -> NoticeAnswer {
        if try otherLeader() != nil { return .refused("another manager leads") }
        try await manager.note(leaving: nodeID)
        log.info("a node left the cluster", ["node": nodeID])
        return .noted
    }

    /// A member that calls from another address than its own may have moved there. The answers have to find it, or the group may
    /// never have the majority that it needs to note the new address.
    nonisolated func noteOrigin(of channel: Channel) {
        let member = raft.status.configuration.member(NodeID(of: channel.peer))
        guard case .ipv4(let host, _)? = channel.origin, let member,
            case .ipv4(let known, let port)? = SocketAddress.parse(member.address), known != host
        else { return }
        environment.whereabouts.note([
            ManagerEndpoint(nodeID: channel.peer.nodeID, address: "\(SocketAddress.ipv4(host, port))")
        ])
    }

    /// Until the task is cancelled: nodes that the leader has lost may only know addresses where no manager is any more.
    func callLostNodes() async {
        let isLost = { (node: Node) in node.status.state != .ready && !node.status.hasLeft }
        let loop = ControlLoop(to: "call lost nodes", on: time, rest: .fixed(.seconds(1)))
        await loop.run(watching: [Node.self], in: store) {
            guard store.snapshot.contains(Node.self, where: isLost) else { return nil }
            // After an election all nodes count as lost, and most come back by themselves.
            try await time.sleep(for: NoticeLimits.interval)
            if isLeading { await call(store.snapshot.all(Node.self, where: isLost)) }
            return .zero
        }
    }

    /// Tells all workers where the managers are, since this one has moved. Those that are down would only hold up the others: the leader
    /// calls them (`callLostNodes`).
    func callAllNodes() async { await call(store.snapshot.all(Node.self).filter { $0.status.state != .down }) }

    private func call(_ nodes: [Node]) async {
        let own = identity.nodeID
        // Managers hear of this one as members of the group.
        let addresses = nodes.filter { $0.id != own && $0.currentRole == .worker }.compactMap(\.clusterAddress)
        let (managers, links) = (endpoints(), links)
        await withTaskGroup(of: Void.self) { group in
            for (number, address) in addresses.enumerated() {
                if number >= NoticeLimits.calls { await group.next() }
                // Who does not answer is called again, or comes by itself.
                group.addTask { _ = try? await links.managers(knownByWorkerAt: address, telling: managers) }
            }
        }
    }
}
