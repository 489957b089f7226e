import ControlAPI
import HTTP
package import Model
import Planning
import Platform
import Store

/// The requests that drills make of nodes.
package protocol DrillNodes: Sendable {
    /// - Returns: how the command has failed; nil if it has succeeded.
    func check(_ request: DrillCheckRequest, on nodeID: String) async throws -> String?
    func removeVolume(_ name: String, on nodeID: String) async throws
}

/// Makes them through the API of each node.
struct RemoteDrillNodes: DrillNodes {
    let store: Store
    let client: ClusterAPI.NodeClient

    func check(_ request: DrillCheckRequest, on nodeID: String) async throws -> String? {
        try await client(nodeID, store.snapshot.hostname(of: nodeID))
            .callNode(.post, DrillCheckRequest.path, json: request).decode(DrillCheckRequest.Answer.self).failure
    }

    func removeVolume(_ name: String, on nodeID: String) async throws {
        _ = try await client(nodeID, store.snapshot.hostname(of: nodeID))
            .callNode(.delete, "/volumes/" + PercentCoding.encode(name), json: nil)
    }
}
