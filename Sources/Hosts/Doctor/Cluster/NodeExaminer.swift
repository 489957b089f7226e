package import APIClient
import HTTP
package import Platform

/// Sends the steps of a diagnosis to one node.
package struct NodeExaminer: Sendable {
    private static let timeout: Duration = .seconds(30)

    private let engine: EngineClient
    private let path: [String]
    let nodeID: String?
    let time: any TimeSource

    /// - Parameter nodeID: the node that the leader is to ask; nil for the daemon of `engine` itself.
    package init(_ engine: EngineClient, nodeID: String? = nil, time: any TimeSource) {
        (self.engine, self.time) = (engine, time)
        self.nodeID = nodeID
        path = (nodeID.map { ["cluster", "nodes", $0] } ?? []) + ["diagnosis"]
    }

    /// Has the node check itself.
    package func report() async throws -> NodeReport { try await call(.examine) }

    /// The last lines of the daemon's log.
    package func log() async throws -> String { try await call(.log) }

    /// The addresses, each `IP:PORT`, at which a firewall drops the node's connections.
    func blocked(among addresses: [String]) async throws -> [String] {
        try await call(.reach, addresses)
    }

    func call<Answer: Decodable & Sendable>(_ step: DiagnosisStep, _ body: (some Encodable & Sendable)? = Probe?.none)
        async throws -> Answer
    {
        try await withTimeLimit(Self.timeout, on: time) {
            try await engine.fetch(Answer.self, path + [step.rawValue], method: .post, json: body)
        }
    }
}
