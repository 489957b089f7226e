import APIClient
import HTTP
import Model
import Platform

extension Session {
    /// Makes a call for a container, or else for a running task of the service with that name.
    func withContainer<Result>(_ name: String, _ call: (String) async throws -> Result) async throws -> Result {
        do { return try await call(name) } catch let error as EngineError where error.isNotFound {
            guard let service = try? await engine.fetch(Service.self, ["services", name]), service.name == name
            else { throw error }
            if service.isSleeping, let stack = service.spec.stack {
                throw Failure("the stack \(stack) is asleep", hint: "Run 'clusterctl stack start \(stack)' to wake it.")
            }
            guard let container = try await runningTasks(of: service).first?.status.containerStatus?.containerID else {
                throw Failure(
                    "the service \(name) has no running task", hint: "Run 'clusterctl service ps \(name)' to see why.")
            }
            return try await call(container)
        }
    }

    /// The tasks of a service that run and are to go on, by slot.
    func runningTasks(of service: Service) async throws -> [ClusterTask] {
        let filters = EngineClient.filters(["service": [service.id], "desired-state": ["running"]])
        return try await engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
            .filter { $0.status.state == .running }.sorted { $0.slot ?? 0 < $1.slot ?? 0 }
    }

    /// Finds a container as `withContainer` does, for the calls that enter its network. Returns its description.
    func containerForConnections(_ name: String) async throws -> JSONValue {
        let container = try await withContainer(name) {
            try await engine.fetch(JSONValue.self, ["containers", $0, "json"])
        }
        do {
            try await engine.call(.get, ["containers", container["Id"]?.text ?? "", "listeners"])
        } catch let error as EngineError where error.isNotFound {
            throw Failure(
                "the node of \(name), or a manager, runs a version of clusterd without this command",
                hint: "Run 'clusterctl cluster upgrade' first.")
        }
        return container
    }
}
