import Channels
import HTTP
import Model
import Platform
import Synchronization

/// The way from this node to the manager that has it registered, for all that the discovery API cannot answer here.
final class ManagerReach: Sendable {
    /// The leader that has this node registered; nil while there is none.
    typealias Leader = @Sendable () async -> ManagerEndpoint?

    /// The kind of a call. Each kind has its own connections to a manager, so that none can take those of another. A
    /// node's other connections need room too (`ServedChannels.Limits.ofNode`).
    enum Kind: Int, CaseIterable {
        /// Calls that are answered at once.
        case quick = 32
        /// A client waits for a change.
        case slow = 512
        /// The node's copy of the catalog waits for one.
        case copy = 2
    }

    private struct Clients {
        let manager: ManagerEndpoint
        let all: [Kind: HTTPClient]
    }

    private let links: ClusterLinks
    let leader: Leader
    private let clients = Mutex<Clients?>(nil)

    init(links: ClusterLinks, leader: @escaping Leader) {
        self.links = links
        self.leader = leader
    }

    /// The manager's answer. A call that was not sent, or that only reads, goes to the next leader when one is lost.
    ///
    /// - Throws: `HTTPError` 500 where no manager can be asked.
    func send(_ request: HTTPRequest, as kind: Kind = .quick) async throws -> HTTPResponse {
        try await ClusterForwarding(noLeader: Self.noLeader, time: links.loop.time) { [self] in
            guard let leader = await leader() else { return .unknown }
            return client(of: leader, for: kind).map { .leader($0) } ?? .unknown
        }.respond(to: request)
    }

    /// Has others find a container of this node by another name on the cluster's networks.
    func rename(container id: String, to name: String) async throws {
        let request = HTTPRequest(.put, DiscoveryHost.containerNamePath, query: [("id", id), ("name", name)])
        let answer = try await send(request)
        guard answer.status.isSuccess else { throw try await HTTPError(answer) }
    }

    private func client(of manager: ManagerEndpoint, for kind: Kind) -> HTTPClient? {
        clients.withLock { clients in
            if let clients, clients.manager == manager { return clients.all[kind] }
            let all = Dictionary(uniqueKeysWithValues: Kind.allCases.map { ($0, makeClient(of: manager, for: $0)) })
            clients = Clients(manager: manager, all: all)
            return all[kind]
        }
    }

    private func makeClient(of manager: ManagerEndpoint, for kind: Kind) -> HTTPClient {
        var limits = HTTPClientLimits()
        limits.connections = kind.rawValue
        return HTTPClient(
            host: manager.nodeID, name: "manager \(manager.nodeID) at \(manager.address)", loop: links.loop,
            limits: limits
        ) { [links] in try await links.stream(.discovery, to: manager) }
    }

    static let noLeader = HTTPError(
        .internalServerError,
        "No cluster leader: this node reaches no manager, or too few managers are online. A node that has received "
            + "the catalog still finds services, except with ?consistent, ?leader or an exceeded ?max_stale. "
            + "A worker also needs a manager for every query with a token.")
}
