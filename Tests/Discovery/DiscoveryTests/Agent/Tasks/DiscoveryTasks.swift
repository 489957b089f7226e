import Model
import Platform
import Store
import Testing

@testable import Discovery

/// A running task of the service `STACK_web` with the discovery API, at 10.1.0.1 on the network `n`.
///
/// - Parameter grant: further names of services that it may register.
func discoveryTask(_ id: String, stack: String? = "shop", on node: String = "id1", grant: String? = nil) -> ClusterTask
{
    var task = makeTask(id, of: makeService("s-\(stack ?? "")", stack.map { $0 + "_web" } ?? "web"), on: node)
    var labels: [String: String] = [Label.discovery.name: "true"]
    labels[Label.discovery.name + ".services.write"] = grant
    task.spec.containerSpec?.labels = labels
    task.labels = stack.map { [StackLabel.name: $0] }
    return task
}

extension CatalogRights {
    init(testing task: ClusterTask) throws { self.init(of: try #require(TaskCaller(task))) }
}

extension LoneMember {
    /// Stores the task, and returns its permissions.
    func start(_ task: ClusterTask) async throws -> CatalogRights {
        try await put(task)
        return try CatalogRights(testing: task)
    }

    func edit<Object: ClusterObject>(_ type: Object.Type, _ id: String, _ change: (inout Object) -> Void) async throws {
        var object: Object = try #require(store.snapshot.get(type, id))
        change(&object)
        try await put(object)
    }

    func erase<Object: ClusterObject>(_ type: Object.Type, _ id: String) async throws {
        try await store.update(through: self, at: .init(seconds: 2)) { $0.delete(Object.self, id) }
    }
}
