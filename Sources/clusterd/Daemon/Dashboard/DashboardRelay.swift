import Channels
import HTTP
import Model
import Platform

/// Takes a visitor of the dashboard from this node's proxy to a manager.
struct DashboardRelay: Sendable {
    let ownID: String
    let links: ClusterLinks
    /// The managers that this node knows, the leader first.
    let managers: @Sendable () async -> [ManagerEndpoint]

    /// Without any manager the connection ends, and the proxy answers 502.
    func serve(_ visitor: any ByteStream) async {
        let all = await managers()
        for manager in all.filter({ $0.nodeID == ownID }) + all.filter({ $0.nodeID != ownID }) {
            guard let stream = try? await links.stream(.dashboard, to: manager) else { continue }
            return await HTTPProxy.splice(visitor, stream)
        }
    }
}
