import APIClient
import HTTP
package import Model
import Platform
import SSH

/// `cluster rm`.
extension Maintenance {
    /// Deletes the cluster from its hosts, one after the other. The managers keep their quorum until the last one goes, so a second run
    /// finds the nodes that are left.
    ///
    /// - Parameter confirm: called when all hosts have answered, before anything is changed.
    package func remove(_ nodes: [Node], keepsPackage: Bool, confirm: () async throws -> Void) async throws {
        let ownID = try await cluster.fetch(SystemInfo.self, ["info"]).swarm.nodeID
        let rank = { (node: Node) in (node.id == ownID ? 2 : node.spec.role == .manager ? 1 : 0, node.displayName) }
        let hosts = try await nodes.sorted { rank($0) < rank($1) }.mapSideBySide { node in
            let host = try await logIn(to: node)
            try await host.confirm(isHostOf: node)
            return (node, host)
        }.allValues(
            hint: "Nothing was changed. Run 'clusterctl node rm --force NODE' for a host that is gone or empty.")
        defer { for (_, host) in hosts { host.login.close() } }
        try await confirm()
        for (node, host) in hosts {
            progress.show(node.displayName, "removing")
            if node.id != ownID { try await demote(node) }
            let isPackage = host.survey.version != nil && host.survey.imageVersion == nil
            try await host.login.perform(
                "remove the cluster", InstallScripts.removal, [isPackage && !keepsPackage ? "purge" : "keep"],
                timeout: timeout)
            if node.id != ownID { try await cluster.call(.delete, ["nodes", node.id], query: [("force", "1")]) }
            progress.show(node.displayName, "removed")
        }
    }

    private func demote(_ node: Node) async throws {
        guard node.spec.role == .manager || node.managerStatus != nil else { return }
        try await cluster.changeNode(node.id) { $0.role = .worker }
        // Calls fail for a moment if it was the leader.
        let isWorker = try await time.poll(every: .milliseconds(200), within: timeout) {
            (try? await cluster.fetch(Node.self, ["nodes", node.id])).map { $0.managerStatus == nil } ?? false
        }
        guard isWorker else {
            throw Failure(
                "\(node.displayName) is still a manager", hint: "Run 'clusterctl doctor', then this command again.")
        }
    }
}
