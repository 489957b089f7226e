import Model
import Planning
import Platform
import Store

/// Chooses the witnesses that probe the hosts of silent nodes for the leader, as the indirect probes of SWIM do. Pure.
enum ProbePlan {
    /// The most witnesses for one node. One answer is enough.
    static let witnessesPerNode = 3

    /// The addresses that each witness is to probe, by the IDs of the witness and of the silent node.
    ///
    /// - Parameters:
    ///   - silent: the most urgent first. Those beyond `DispatchLimits.probedNodes` are left out.
    ///   - witnesses: the nodes whose heartbeats arrive, in a stable order.
    static func requests(
        for silent: [String], witnesses: [String], in snapshot: Snapshot
    ) -> [String: [String: IPv4Address]] {
        let isWitness = Set(witnesses).contains
        // A host that has joined again as a new node would answer for its previous one.
        let taken = Set(witnesses.compactMap { snapshot.read(Node.self, $0, \.dataPathAddress) ?? nil })
        var byNetwork: [String: [String]] = [:]
        var requests: [String: [String: IPv4Address]] = [:]
        for nodeID in silent.prefix(DispatchLimits.probedNodes) {
            guard let text = snapshot.read(Node.self, nodeID, \.dataPathAddress) ?? nil, !taken.contains(text),
                let address = IPv4Address(text)
            else { continue }
            // In a large cluster, two nodes accept each other's overlay packets only if they share a network.
            var neighbours: [String] = []
            for networkID in networkIDs(of: nodeID, in: snapshot) where neighbours.count < witnessesPerNode {
                let members = byNetwork[networkID] ?? nodeIDs(on: networkID, in: snapshot, where: isWitness)
                byNetwork[networkID] = members
                neighbours += members.filter { !neighbours.contains($0) }
            }
            let others = witnesses.prefix(witnessesPerNode).filter { !neighbours.contains($0) }
            for witness in (neighbours + others).prefix(witnessesPerNode) {
                requests[witness, default: [:]][nodeID] = address
            }
        }
        return requests
    }

    private static func networkIDs(of nodeID: String, in snapshot: Snapshot) -> [String] {
        let tasks = snapshot.taskSet(onNode: nodeID).filter { $0.runsAsDesired || $0.awaitsStop }
        return Set(tasks.flatMap { $0.networksAttachments ?? [] }.map(\.network.id)).sorted()
    }

    /// The first few witnesses that have a task on the network.
    private static func nodeIDs(on networkID: String, in snapshot: Snapshot, where isAble: (String) -> Bool) -> [String]
    {
        var ids: [String] = []
        snapshot.taskSet(onNetwork: networkID).each { task in
            guard ids.count < witnessesPerNode, task.status.state.isOnNode, let id = task.nodeID else { return }
            if isAble(id), !ids.contains(id) { ids.append(id) }
        }
        return ids
    }
}
