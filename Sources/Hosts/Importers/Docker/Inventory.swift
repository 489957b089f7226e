import APIClient
import HTTP
import Model
import Platform

/// Everything that Docker and the cluster have at one time, as their APIs return it.
struct Inventory: Sendable {
    /// The objects of one engine.
    struct Engine: Sendable {
        /// Docker's are inspected; the cluster's are entries of the list.
        var containers: [JSONValue] = []
        var volumes: [JSONValue] = []
        var networks: [JSONValue] = []
        var images: [JSONValue] = []
    }

    /// The objects of a swarm or cluster.
    struct Swarm: Sendable {
        var services: [JSONValue] = []
        var tasks: [JSONValue] = []
        var nodes: [JSONValue] = []
        var networks: [JSONValue] = []
        var secrets: [JSONValue] = []
        var configs: [JSONValue] = []

        func files(_ kind: FileKind) -> [JSONValue] { kind == .secret ? secrets : configs }
    }

    /// A host of Docker with the node that replaces it.
    struct Host: Sendable {
        var names: HostNames
        var docker = Engine()
        var martlet = Engine()
        /// Docker's data directory.
        var dockerRoot = "/var/lib/docker"
        /// The node's volumes that cannot take a copy: they contain files, or are not plain folders.
        var occupiedVolumes: Set<String> = []
    }

    var hosts: [Host] = []
    var swarm = Swarm()
    var cluster = Swarm()
    /// The number of tasks that the swarm keeps for each slot; negative for all.
    var taskHistory: Int64 = 5
    var journals: [Journal] = []
}

extension Inventory {
    init(reading pairs: [HostPair], cluster engine: EngineClient, journals: [Journal]) async throws {
        self.journals = journals
        cluster = try await Swarm(reading: engine)
        if let manager = pairs.first, !manager.names.dockerID.isEmpty {
            let docker = manager.docker.engine
            swarm = try await Swarm(reading: docker)
            swarm.tasks = try await docker.list("tasks")
            taskHistory =
                try await docker.fetch(JSONValue.self, ["swarm"]).at("Spec.Orchestration.TaskHistoryRetentionLimit")?
                .integer ?? taskHistory
            // The list leaves out the swarm's own entry for the network `host`.
            let attached = swarm.services.flatMap { $0.items("Spec.TaskTemplate.Networks") + $0.items("Spec.Networks") }
            for id in Set(attached.map { $0.string("Target") }).subtracting(swarm.networks.map { $0.string("Id") }) {
                if let network = try await docker.find("networks", id) {
                    swarm.networks.append(network.setting("Id", .string(id)))
                }
            }
        }
        for pair in pairs { hosts.append(try await Host(reading: pair)) }
    }
}

extension Inventory.Swarm {
    fileprivate init(reading engine: EngineClient) async throws {
        (services, nodes) = (try await engine.list("services"), try await engine.list("nodes"))
        (secrets, configs) = (try await engine.list("secrets"), try await engine.list("configs"))
        networks = try await engine.list("networks").filter { $0.string("Scope") == "swarm" }
    }
}

extension Inventory.Engine {
    fileprivate init(reading engine: EngineClient) async throws {
        containers = try await engine.fetch([JSONValue].self, ["containers", "json"], query: [("all", "1")])
        volumes = try await engine.fetch(JSONValue.self, ["volumes"]).items("Volumes")
        networks = try await engine.list("networks").filter { $0.string("Scope") == "local" }
        images = try await engine.list("images", "json")
    }
}

extension Inventory.Host {
    fileprivate init(reading pair: HostPair) async throws {
        names = pair.names
        martlet = try await .init(reading: pair.martlet.engine)
        docker = try await .init(reading: pair.docker.engine)
        dockerRoot = try await pair.docker.engine.fetch(JSONValue.self, ["info"]).string("DockerRootDir")
        var inspected: [JSONValue] = []
        for entry in docker.containers {
            if let container = try await pair.docker.engine.find("containers", entry.string("Id"), "json") {
                inspected.append(container)
            }
        }
        docker.containers = inspected
        let plain = martlet.volumes.filter(VolumeCopy.isPlain)
        let counts = try await pair.martlet.shell.numbers(
            "read the volumes of \(names.node)",
            #"for folder; do find "$folder" -mindepth 1 -print -quit | wc -l; done"#,
            plain.map { $0.string("Mountpoint") })
        let empty = zip(plain, counts).filter { $0.1 == 0 }.map { $0.0.string("Name") }
        occupiedVolumes = Set(martlet.volumes.map { $0.string("Name") }).subtracting(empty)
    }
}

extension EngineClient {
    func list(_ path: String...) async throws -> [JSONValue] { try await fetch([JSONValue]?.self, path) ?? [] }

    /// The object at a path; nil if it does not exist.
    func find(_ path: String...) async throws -> JSONValue? {
        do { return try await fetch(JSONValue.self, path) } catch let error as EngineError where error.isNotFound {
            return nil
        }
    }
}
