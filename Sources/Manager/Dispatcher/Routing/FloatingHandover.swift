import Model
import Platform

/// Decides which node holds the proxy's floating address in a leader's term. Pure: reports and the time in, orders out.
///
/// A node gets the address only once every other node that may hold it has given it up, or has been silent for
/// `FloatingOrder.holderSilence`. A node without a leader keeps what it holds.
struct FloatingHandover {
    /// The most nodes that stand by. Each reports twice a second.
    static let candidateLimit = 16

    /// A connected node with a proxy.
    struct Candidate {
        let nodeID: String
        /// False if it is drained or about to stop. It then keeps the address only while no other node can take it.
        var isAvailable = true
        /// Whether its proxy runs; nil until it has reported that.
        var isServing: Bool? = true
        /// Whether its proxy reports a problem, such as a hung worker or a port that is taken.
        var hasProblem = false

        /// The address moves only to a node that is fitter than its holder.
        var fitness: Int { !isAvailable || isServing == false ? 0 : hasProblem ? 1 : 2 }
    }

    private struct Peer {
        /// Nil until it has reported on its present connection.
        var report: FloatingReport?
        var lastHeard: Duration?
        /// The epoch in which it was last told to hold the address, or said that it does; nil once it has given it up.
        var grant: UInt64?
        var order: FloatingOrder?
        /// Whether `order` is to be sent.
        var isDue = false
    }

    private let termBegin: Duration
    private var peers: [String: Peer] = [:]
    private var epoch: UInt64 = 1
    /// The node that is to hold the address.
    private var chosen: String?
    private var address: AddressRange?
    /// Whether a holder has reported in this term.
    private var hasHeardHolder = false

    init(termBegin: Duration) { self.termBegin = termBegin }

    /// The node that has confirmed that it holds the address.
    var holder: String? { chosen.flatMap { peers[$0]?.report?.held == address && address != nil ? $0 : nil } }

    /// Why nodes cannot hold the address, by node ID.
    var problems: [String: String] { peers.compactMapValues(\.report?.problem) }

    /// Whether any node holds an address or stands by.
    var isInUse: Bool { !peers.isEmpty }

    /// Takes a node's report, which gets an answer.
    mutating func note(_ report: FloatingReport, from nodeID: String, at now: Duration) {
        var peer = peers[nodeID] ?? Peer()
        let hadAddress = peer.report?.held != nil
        (peer.report, peer.lastHeard, peer.isDue) = (report, now, true)
        if report.held != nil {
            hasHeardHolder = true
            peer.grant = peer.grant ?? 0
        } else if let grant = peer.grant, report.epoch > grant || grant == 0 {
            peer.grant = nil
        }
        peers[nodeID] = peer
        // Neighbours may have sent to a second holder, so the chosen one announces itself again.
        if hadAddress, report.held == nil, nodeID != chosen, holder != nil { epoch += 1 }
    }

    /// The node's connection has ended. It may still hold the address.
    mutating func disconnect(_ nodeID: String) {
        peers[nodeID]?.report = nil
        peers[nodeID]?.order = nil
    }

    /// Chooses the holder and the nodes that stand by.
    ///
    /// - Parameter candidates: in a stable order.
    /// - Returns: the IDs of the nodes that have an order to take.
    mutating func plan(
        _ address: AddressRange?, command: String?, among candidates: [Candidate], at now: Duration
    ) -> [String] {
        for (id, peer) in peers where !isHeard(peer, at: now) { peers[id]?.grant = nil }
        let asked = address == nil ? [] : standby(among: candidates)
        let next = choice(among: asked, at: now)
        if next != chosen || address != self.address { epoch += 1 }
        (chosen, self.address) = (next, address)
        let isFree = !peers.contains { $0.key != chosen && $0.value.grant != nil }
        let askedIDs = Set(asked.map(\.nodeID))
        for id in askedIDs.union(peers.keys) {
            var peer = peers[id] ?? Peer()
            let holds = id == chosen && peer.report != nil && (isFree || peer.report?.held == address)
            let isAsked = askedIDs.contains(id) || holds
            let order = FloatingOrder(
                address: isAsked ? address : nil, command: isAsked ? command : nil, holds: holds,
                epoch: peer.report == nil ? 0 : epoch)
            // A node that has left the standby is forgotten once it has been told so.
            let isDone =
                !isAsked && peer.grant == nil && (peer.order?.address == nil && !peer.isDue || peer.report == nil)
            if holds { peer.grant = epoch }
            if order != peer.order { (peer.order, peer.isDue) = (order, true) }
            peers[id] = isDone ? nil : peer
        }
        return peers.filter(\.value.isDue).keys.sorted()
    }

    /// The order that is due for a node. It counts as sent.
    mutating func takeOrder(for nodeID: String) -> FloatingOrder? {
        guard let peer = peers[nodeID], peer.isDue, let order = peer.order else { return nil }
        peers[nodeID]?.isDue = false
        return order
    }

    private func isHeard(_ peer: Peer?, at now: Duration) -> Bool {
        peer?.lastHeard.map { now - $0 < FloatingOrder.holderSilence } ?? false
    }

    /// Those that may hold the address come first, and are always among them.
    private func standby(among candidates: [Candidate]) -> [Candidate] {
        let holders = candidates.filter { peers[$0.nodeID]?.grant != nil }
        return holders + candidates.filter { peers[$0.nodeID]?.grant == nil }.prefix(Self.candidateLimit)
    }

    private func choice(among candidates: [Candidate], at now: Duration) -> String? {
        let able = candidates.filter {
            let peer = peers[$0.nodeID]
            return isHeard(peer, at: now) && peer?.report != nil && peer?.report?.problem == nil
        }
        // A short break of its connection does not move the address.
        if let chosen, peers[chosen]?.report == nil, peers[chosen]?.grant != nil { return chosen }
        let present = able.first { $0.nodeID == chosen } ?? able.first { peers[$0.nodeID]?.grant != nil }
        let fitter = able.filter { $0.isServing == true && $0.fitness > present?.fitness ?? 0 }
        guard let best = fitter.first(where: { !$0.hasProblem }) ?? fitter.first else { return present?.nodeID }
        // The holder of the former term gets time to find this leader.
        return hasHeardHolder || now - termBegin >= FloatingOrder.holderSilence ? best.nodeID : nil
    }
}
