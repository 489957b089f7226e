import APIClient
import HTTP
import Model
import Platform

extension Session {
    /// Makes a call for the container or task with this name, or else for the service that `ServiceSpelling` finds.
    ///
    /// - Parameter stack: the value of `--stack`. With it, the name is only that of a service or task of this stack.
    func withContainer<Result>(
        _ name: String, in stack: String? = nil, _ call: (String) async throws -> Result,
        orService callService: (Service) async throws -> Result
    ) async throws -> Result {
        var missing: any Error = EngineError(status: 404, message: "No such container: \(name)")
        if let stack {
            _ = try await StackServiceNames.load(stack, self)
            missing = StackServiceNames.missing(name, in: stack)
        } else if !ServiceSpelling(name).isQualified, try await !isServiceLikeID(name) {
            do { return try await call(name) } catch let error as EngineError where error.isNotFound { missing = error }
        }
        guard let match = try await ServiceSpelling(name).find(in: stack, self) else { throw missing }
        guard let task = match.task else { return try await callService(match.service) }
        return try await call(task)
    }

    /// Whether a service has a name such as `db`, which the daemon would take for the prefix of an unrelated container's ID.
    private func isServiceLikeID(_ name: String) async throws -> Bool {
        guard name.wholeMatch(of: #/[0-9a-f]{1,11}/#) != nil else { return false }
        let container = try? await engine.fetch(JSONValue.self, ["containers", name, "json"])
        guard container?["Name"]?.text != "/" + name else { return false }
        return try await ServiceSpelling(name).find(self) != nil
    }

    /// The container of the first running task of a service.
    func container(of service: Service) async throws -> String {
        if service.isSleeping, let stack = service.spec.stack {
            throw Failure("the stack \(stack) is asleep", hint: "Run 'clusterctl stack start \(stack)' to wake it.")
        }
        guard let container = try await runningTasks(of: service).first?.status.containerStatus?.containerID else {
            let name = service.name ?? service.id
            throw Failure(
                "the service \(name) has no running task", hint: "Run 'clusterctl service ps \(name)' to see why.")
        }
        return container
    }

    /// The tasks of a service that run and are to go on, by slot.
    func runningTasks(of service: Service) async throws -> [ClusterTask] {
        let filters = EngineClient.filters(["service": [service.id], "desired-state": ["running"]])
        return try await engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
            .filter { $0.status.state == .running }.sorted { $0.slot ?? 0 < $1.slot ?? 0 }
    }

    /// Finds a container as `withContainer` does, for the calls that enter its network. Returns its description.
    func containerForConnections(_ name: String) async throws -> JSONValue {
        let inspect = { (id: String) in try await engine.fetch(JSONValue.self, ["containers", id, "json"]) }
        return try await withContainer(name, inspect) { try await inspect(self.container(of: $0)) }
    }
}
