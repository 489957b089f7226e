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

        /// Whether only `--undo` can continue.
        var isOnTheWayBack: Bool { [.discarding, .copiedBack, .returning].contains(self) }
        /// Whether the cluster may have data that Docker lacks.
        var clusterMayHaveWritten: Bool { [.started, .done, .leaving].contains(self) }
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
    /// The names of all stacks, projects, services and containers that switch together.
    var names: [String]?
    var phase = Phase.stopping
    var services: [Service] = []
    var containers: [Container] = []
    var volumes: [VolumeCopy] = []
    /// The `ModifyIndex` of the key when it was read; 0 if it does not exist.
    var index: Int64 = 0

    /// The IDs of Docker's services and containers.
    var members: Set<String> { Set(services.map(\.id) + containers.map(\.id)) }

    /// Says where the application is after a failure, and how to go on.
    ///
    /// - Parameter command: the command line without names and `--undo`.
    func advice(_ command: String) -> String {
        let forward = "\nTo run it in the cluster: \(command) \(name.quotedForShell)"
        let back = "\nTo run it in Docker: \(command) --undo \(name.quotedForShell)"
        return switch phase {
        case .stopping, .copied: "It may be stopped on both sides. Docker has the newest data." + forward + back
        case .started, .leaving: "It may be stopped on both sides. The cluster has the newest data." + forward + back
        case .done: "It stays in the cluster, which has the newest data."
        case .discarding, .copiedBack, .returning: "It is being moved back to Docker, and may not run there yet." + back
        }
    }

    /// Advice for the case that the cluster does not answer. It is empty once the cluster may have newer data than Docker.
    var wayBackByHand: String {
        guard [.stopping, .copied].contains(phase) else { return "" }
        let commands =
            services.filter(\.isActive).map {
                "docker service update --detach --constraint-rm \(SwarmStop.constraint) \($0.name)"
            }
            + containers.filter(\.isRunning).map {
                "docker update --restart \($0.restartPolicy.string("Name").quotedForShell) \($0.name) && docker start \($0.name)  # on \($0.host)"
            }
        let title =
            "\nIf the cluster stays unreachable, and no other run has continued this import, start Docker's side with:"
        return ([title] + commands).joined(separator: "\n  ")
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
        let value = try JSONValue(encoding: Base64Bytes(try JSON.encode(next)))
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
        guard response.status.code != 409 else { throw Failure("another run of this command has taken over") }
        return try await response.decode(JSONValue.self)
    }
}
