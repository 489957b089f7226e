import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Discovery

/// Tasks on three nodes compete for one lock, while nodes fall silent or leave, daemons restart, tasks exit and leaders change.
///
/// A process acts as the holder until it exits or, with a TTL, until that has passed since its last renewal. The records of tasks change as
/// in the control plane, whose own simulation checks that none ends while its container runs (`ContainerWatch`).
struct TaskLockSimulation {
    private static let lock: String = "/v1/kv/martlet/stacks/shop/leader"
    private static let ttl: Duration = .seconds(10)
    /// How long a node that leaves takes to stop its tasks.
    private static let leaving: Duration = .seconds(20)

    private struct Client {
        let id: String
        let node: Int
        let rights: CatalogRights
        let hasTTL: Bool
        var exitsAt: Duration?
        var session: String?
        var hasAcquired = false
        var renewedAt: Duration = .zero
    }

    private let seed: UInt64
    private let member: LoneMember
    private var random: Seeded
    private var now: Duration = .zero
    private var clients: [Client] = []
    private var nodes: [Int] = [1, 2, 3]
    /// Nodes whose tasks and reports do not reach the leader.
    private var unreachable: Set<Int> = []
    private var serial: Int = 3

    init(seed: UInt64) async throws {
        self.seed = seed
        member = try LoneMember()
        random = Seeded(seed)
        for node in nodes { try await member.put(makeNode("id\(node)", "host\(node)")) }
        for node in nodes { try await start(on: node) }
    }

    private var holders: [String] {
        clients.filter { isRunning($0) && $0.hasAcquired && (!$0.hasTTL || now < $0.renewedAt + Self.ttl) }.map(\.id)
    }

    private func isRunning(_ client: Client) -> Bool { client.exitsAt.map { now < $0 } ?? true }

    mutating func step() async throws {
        let place: Int = Int.random(in: 0..<nodes.count, using: &random)
        let node: Int = nodes[place]
        switch Int.random(in: 0..<40, using: &random) {
        case 0, 1: try await silence(node)
        // A restart of the daemon, of which the leader notices nothing.
        case 2: unreachable.insert(node)
        case 3...6: try await reconnect(node)
        case 7, 8: member.leadAnew()
        case 9, 10: stop(on: node, after: .zero)
        case 11: try await replace(place)
        case 12...19: pass(.seconds(Int.random(in: 1...12, using: &random)))
        default: try await compete(on: node)
        }
        try await report()
        try await member.sessions.endDue()
        try #require(holders.count <= 1, "seed \(seed): \(holders) hold the lock after \(now)")
    }

    /// Once all nodes are back, the lock gets a holder again.
    mutating func recover() async throws {
        for node in nodes { try await reconnect(node) }
        for _ in 0..<30 where holders.isEmpty {
            pass(.seconds(5))
            try await report()
            try await member.sessions.endDue()
            for node in nodes { try await compete(on: node) }
        }
        #expect(holders.count == 1, "seed \(seed)")
    }

    private mutating func pass(_ duration: Duration) {
        now += duration
        member.time.advance(by: duration)
    }

    private mutating func start(on node: Int) async throws {
        serial += 1
        let rights: CatalogRights = try await member.start(discoveryTask("t\(serial)", on: "id\(node)"))
        clients.append(Client(id: "t\(serial)", node: node, rights: rights, hasTTL: Bool.random(using: &random)))
    }

    private mutating func stop(on node: Int, after grace: Duration) {
        for index in clients.indices where clients[index].node == node && clients[index].exitsAt == nil {
            clients[index].exitsAt = now + grace
        }
    }

    private mutating func silence(_ node: Int) async throws {
        unreachable.insert(node)
        try await member.edit(Node.self, "id\(node)") { $0.status.state = .down }
        for client in clients where client.node == node {
            try await member.edit(ClusterTask.self, client.id) { $0.desiredState = .shutdown }
        }
    }

    /// A node that was down stops its replaced task only now, and that takes the grace period.
    private mutating func reconnect(_ node: Int) async throws {
        unreachable.remove(node)
        guard member.store.snapshot.get(Node.self, "id\(node)")?.status.state == .down else { return }
        try await member.edit(Node.self, "id\(node)") { $0.status.state = .ready }
        stop(on: node, after: .seconds(10))
    }

    /// The node leaves the cluster, and a new one joins.
    private mutating func replace(_ place: Int) async throws {
        let node: Int = nodes[place]
        unreachable.insert(node)
        stop(on: node, after: Self.leaving)
        try await member.erase(Node.self, "id\(node)")
        for client in clients where client.node == node { try await end(client, as: .orphaned) }
        serial += 1
        nodes[place] = serial
        try await member.put(makeNode("id\(serial)", "host\(serial)"))
        try await start(on: nodes[place])
    }

    /// Nodes that reach the leader report exits, and get new tasks.
    private mutating func report() async throws {
        for client in clients where !isRunning(client) && !unreachable.contains(client.node) {
            try await end(client, as: .failed)
            clients.removeAll { $0.id == client.id }
            try await start(on: client.node)
        }
    }

    private mutating func end(_ client: Client, as state: TaskState) async throws {
        try await member.edit(ClusterTask.self, client.id) { $0.status.state = state }
        if Bool.random(using: &random) { try await member.erase(ClusterTask.self, client.id) }
    }

    /// One round of the usual loop: renew or create a session, then try the lock.
    private mutating func compete(on node: Int) async throws {
        guard !unreachable.contains(node), let index = clients.firstIndex(where: { $0.node == node && isRunning($0) })
        else { return }
        var client: Client = clients[index]
        if let session = client.session,
            try await member.ask(.put, "/v1/session/renew/\(session)", within: client.rights).status == 404
        {
            try #require(client.hasTTL, "seed \(seed): \(client.id) runs and has lost a session without a TTL")
            client.session = nil
        }
        if client.session == nil {
            // As Patroni's, without a lock delay that could hide an early end.
            let body: String = #"{"LockDelay":"0s","TTL":"\#(client.hasTTL ? "10s" : "")"}"#
            client.session = try await member.session(body, within: client.rights)
        }
        client.renewedAt = now
        let target: String = Self.lock + "?acquire=" + (client.session ?? "")
        client.hasAcquired = try await member.ask(.put, target, within: client.rights).text == "true"
        clients[index] = client
    }
}
