import APIClient
import HTTP
import Model
import Platform
import SSH

/// The record of an application's switch, kept as a key of the cluster. It is written before each step, so that a later run can
/// continue or go back. It contains no secrets.
struct Journal: Codable, Sendable, Equatable {
    /// The steps of a switch, and of the way back.
    enum Phase: String, Codable, Sendable {
        /// Docker's side is being stopped, and has the only valid data.
        case stopping
        /// The last copy is complete. Nothing has run in the cluster yet.
        case copied
        /// The cluster may have written to the volumes.
        case started
        case done
        /// The cluster's side is being stopped, and has the newest data.
        case leaving
        /// The cluster's side is being removed, and has never run.
        case discarding
        /// A complete copy of the cluster's data lies beside each of Docker's volumes.
        case copiedBack
        /// Docker's side is being started.
        case returning

        var isOnTheWayBack: Bool { [.leaving, .discarding, .copiedBack, .returning].contains(self) }
    }

    /// A service of the swarm before the switch.
    struct Service: Codable, Sendable, Equatable {
        var id: String
        var name: String
        /// Whether it had tasks to stop.
        var isActive: Bool
    }

    /// A container of Docker before the switch.
    struct Container: Codable, Sendable, Equatable {
        var host: String
        var id: String
        var name: String
        var isRunning: Bool
        var restartPolicy: JSONValue
        /// When it was last started. Another time shows that it ran after the last copy.
        var startedAt: String
    }

    var format = 1
    var name: String
    var phase = Phase.stopping
    var services: [Service] = []
    var containers: [Container] = []
    var volumes: [VolumeCopy] = []
    /// The `ModifyIndex` of the key when it was read; 0 if it does not exist.
    var index: Int64 = 0

    /// The IDs of Docker's services and containers.
    var members: Set<String> { Set(services.map(\.id) + containers.map(\.id)) }

    /// Advice for the case that the cluster does not answer. It is empty once the cluster may have newer data than Docker.
    var wayBackByHand: String {
        guard [.stopping, .copied].contains(phase) else { return "" }
        let commands =
            services.filter(\.isActive).map { "docker service rollback \($0.name)  # if it has no running tasks" }
            + containers.filter(\.isRunning).map {
                "docker update --restart \($0.restartPolicy.string("Name").quotedForShell) \($0.name) && docker start \($0.name)  # on \($0.host)"
            }
        return (["\nDocker still has the newest data. Without the cluster, start it with:"] + commands).joined(
            separator: "\n  ")
    }
}

/// The journals of one swarm or engine. A write fails if another run has changed the journal since it was read.
struct JournalStore: Sendable {
    let cluster: EngineClient
    /// The ID of the swarm or engine.
    let source: String

    private var prefix: String { "martlet/import/\(source)/" }

    func all() async throws -> [Journal] {
        let response = try await cluster.open(
            .get, ["kv", prefix], query: [("recurse", nil)], api: "v1", accepting: [404])
        guard response.status != .notFound else { return [] }
        return try await response.decode([JSONValue].self).map { entry in
            let value = try? HTTPJSON.decode(Base64Bytes.self, from: Array((entry["Value"] ?? .null).compact.utf8))
            guard var journal = try? HTTPJSON.decode(Journal.self, from: value?.bytes ?? []), journal.format == 1 else {
                throw Failure("the key \(entry.string("Key")) is not a record of this version of 'import docker'")
            }
            journal.index = entry["ModifyIndex"]?.integer ?? 0
            return journal
        }
    }

    func advance(_ journal: inout Journal, to phase: Journal.Phase) async throws {
        var next = journal
        next.phase = phase
        let value = try JSONValue(encoding: Base64Bytes(try HTTPJSON.encode(next)))
        next.index = try await change(journal, "cas", value).items("Results").first?.at("KV.ModifyIndex")?.integer ?? 0
        journal = next
    }

    func remove(_ journal: Journal) async throws { _ = try await change(journal, "delete-cas", .null) }

    private func change(_ journal: Journal, _ verb: String, _ value: JSONValue) async throws -> JSONValue {
        let operation = JSONValue.object([
            "Verb": .string(verb), "Key": .string(prefix + journal.name), "Value": value,
            "Index": .integer(journal.index),
        ])
        let response = try await cluster.open(
            .put, ["txn"], body: HTTPBody(JSONValue.array([.object(["KV": operation])]).compact), api: "v1",
            accepting: [409])
        guard response.status.code != 409 else { throw Failure("another import of \(journal.name) is running") }
        return try await response.decode(JSONValue.self)
    }
}
