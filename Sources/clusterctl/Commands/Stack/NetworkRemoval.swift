import APIClient
import Compose
import HTTP
import Model
import Platform

/// Removes the networks of a stack whose services are removed. Each can go once no task is on it.
struct NetworkRemoval {
    let stack: String
    let timeout: Duration
    let session: Session

    private enum Limits {
        static let interval: Duration = .milliseconds(250)
        /// Most tasks stop sooner, and the wait for them is not worth a line.
        static let silence: Duration = .seconds(2)
        static let namedTasks = 5
    }

    /// Why a network cannot be removed yet.
    private struct Obstacle {
        var text: String
        /// IDs of the nodes that are down and have tasks on the network.
        var downNodes: Set<String> = []
        /// Whether only those tasks are left. Their end is not reported before their nodes return.
        var isLasting = false
    }

    /// - Throws: `Failure` that names the networks that stay, when the time is over or only tasks of nodes that are down are left.
    func run(_ networks: [Network]) async throws {
        let start = session.time.monotonic
        var left = networks
        var announced: Set<String> = []
        try await session.wait(every: Limits.interval) {
            let blocked = try await remove(left)
            guard !blocked.isEmpty else { return true }
            let waited = session.time.monotonic - start
            if waited >= timeout || blocked.allSatisfy(\.obstacle.isLasting) { throw failure(blocked) }
            for (network, obstacle) in blocked where waited >= Limits.silence && !obstacle.isLasting {
                guard announced.insert(network.id).inserted else { continue }
                session.console.line("waiting to remove network \(network.networkName): \(obstacle.text)")
            }
            left = blocked.map(\.network)
            return false
        }
    }

    /// Removes the networks that are free, and returns the others.
    private func remove(_ networks: [Network]) async throws -> [(network: Network, obstacle: Obstacle)] {
        guard !networks.isEmpty else { return [] }
        // A token may lack the right to list them. The managers' refusal is all that is known then.
        let filters = EngineClient.filters(["label": ["\(Stack.nameLabel)=\(stack)"]])
        let tasks = (try? await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])) ?? []
        let nodes = (try? await session.engine.nodes()) ?? []
        var blocked: [(network: Network, obstacle: Obstacle)] = []
        for network in networks {
            if let obstacle = obstacle(to: network, tasks, nodes) {
                blocked.append((network, obstacle))
                continue
            }
            do {
                try await session.engine.call(.delete, ["networks", network.id])
                session.console.line("network \(network.networkName) removed")
            } catch let error as EngineError {
                guard !error.isNotFound else { continue }
                blocked.append((network, Obstacle(text: Terminal.harmless(error.plainMessage))))
            }
        }
        return blocked
    }

    /// Nil if no task of the stack is on the network.
    private func obstacle(to network: Network, _ tasks: [ClusterTask], _ nodes: [Node]) -> Obstacle? {
        let users = tasks.filter { task in
            !task.status.state.isTerminal && task.networksAttachments?.contains { $0.network.id == network.id } == true
        }
        guard !users.isEmpty else { return nil }
        let (names, down) = (nodes.namesByID, Set(nodes.filter { $0.status.state == .down }.map(\.id)))
        let places = users.map { task in
            let name = task.shortName(nodes: names)
            guard let id = task.nodeID else { return name }
            return "\(name) on \(names[id] ?? id)\(down.contains(id) ? " (node is down)" : "")"
        }.sorted()
        let rest = places.count > Limits.namedTasks ? " and \(places.count - Limits.namedTasks) more" : ""
        let list = places.prefix(Limits.namedTasks).joined(separator: ", ") + rest
        return Obstacle(
            text: Terminal.harmless("\(list) \(users.count == 1 ? "has" : "have") not stopped"),
            downNodes: down.intersection(users.compactMap(\.nodeID)),
            isLasting: users.allSatisfy { down.contains($0.nodeID ?? "") })
    }

    private func failure(_ blocked: [(network: Network, obstacle: Obstacle)]) -> Failure {
        let lines = blocked.map { "network \($0.network.networkName) was not removed: \($0.obstacle.text)" }
        let down = Set(blocked.flatMap(\.obstacle.downNodes)).sorted()
        let when =
            down.isEmpty
            ? "when nothing uses the network"
            : "when the node is back, or after 'clusterctl node rm \(down.joined(separator: " "))' if it is lost"
        return Failure(
            lines.joined(separator: "\n"),
            hint: "The rest of the stack is removed. Run 'clusterctl stack rm \(stack)' again \(when).")
    }
}
