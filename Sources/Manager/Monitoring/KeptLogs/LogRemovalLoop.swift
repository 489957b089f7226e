import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Removes the kept logs of stacks from all nodes. An order is stored only for the nodes that cannot carry it out at once.
struct LogRemovalLoop: Sendable {
    private enum Limits {
        static let nodesAtOnce = 32
        static let answer: Duration = .seconds(10)
        /// The time between two attempts while an order is stored.
        static let retry: Duration = .seconds(2)
        static let orders = 1_000
    }

    let api: ClusterAPI

    /// Removes the logs of the services that a stack has had. Those of its present services stay.
    ///
    /// - Returns: the IDs of the nodes that do so later.
    func remove(of stack: String, as policy: AccessPolicy?) async throws -> [String] {
        let nodes = api.snapshot.all(Node.self) { !$0.status.hasLeft && $0.hasRegistered }
        var removal = LogRemoval(id: Identifier.random(), stack: stack, policy: policy, nodeIDs: nodes.map(\.id))
        removal.nodeIDs = await deliver(removal)
        guard !removal.nodeIDs.isEmpty else { return [] }
        guard api.snapshot.count(LogRemoval.self) < Limits.orders else {
            let names = removal.nodeIDs.map(api.snapshot.hostname).sorted().joined(separator: ", ")
            throw HTTPError(
                .conflict,
                "the logs of \(stack) stay on \(names), which did not respond. Try again when these nodes are back")
        }
        try await api.update { try $0.put(removal) }
        return removal.nodeIDs
    }

    /// Delivers the stored orders until the term ends.
    func run() async {
        await ControlLoop(to: "remove logs", on: api.clock).run(watching: [LogRemoval.self], in: api.store) {
            for var removal in api.snapshot.all(LogRemoval.self) {
                let rest = await deliver(removal)
                guard rest != removal.nodeIDs else { continue }
                removal.nodeIDs = rest
                try await api.update { rest.isEmpty ? $0.delete(LogRemoval.self, removal.id) : try $0.put(removal) }
            }
            return api.snapshot.count(LogRemoval.self) > 0 ? Limits.retry : nil
        }
    }

    /// - Returns: the IDs of the nodes that are still in the cluster and have not carried the order out, sorted.
    private func deliver(_ removal: LogRemoval) async -> [String] {
        let nodes = removal.nodeIDs.compactMap { api.snapshot.get(Node.self, $0) }.filter { !$0.status.hasLeft }
        return await withTaskGroup(of: String?.self) { group in
            var rest: [String] = []
            for (number, node) in nodes.enumerated() {
                if number >= Limits.nodesAtOnce, case let id?? = await group.next() { rest.append(id) }
                group.addTask { await deliver(removal, to: node) ? nil : node.id }
            }
            for await case let id? in group { rest.append(id) }
            return rest.sorted()
        }
    }

    private func deliver(_ removal: LogRemoval, to node: Node) async -> Bool {
        guard let client = api.client(of: node) else { return false }
        var order = removal
        order.nodeIDs = []
        order.keptServiceIDs = api.snapshot.all(Service.self) {
            $0.spec.stack == removal.stack || $0.name?.hasPrefix(bytes: removal.stack + "_") == true
        }.map(\.id)
        let answer = try? await withTimeLimit(Limits.answer, on: api.clock) { [order] in
            try await client.callNode(.post, LogRemoval.path, json: order).status
        }
        return answer != nil
    }
}
