package import APIClient
package import Compose
import HTTP
package import Model

extension ProjectPlaces {
    /// Reads which volumes the cluster has, and decides on the places of a stack's writable paths.
    ///
    /// - Parameter present: the services that the stack has now.
    /// - Throws: `ComposeError`.
    package static func load(
        of stack: Stack, present: [Service], isOnNode: Bool, _ engine: EngineClient,
        content: @escaping (ProjectPath) -> Content
    ) async throws -> ProjectPlaces {
        var listed: Set<String>?
        if stack.relativeSources.keys.contains(where: stack.writes) {
            do {
                listed = Set(try await engine.fetch([VolumeSummary].self, ["cluster", "volumes"]).map(\.name))
            } catch let error as EngineError where error.status == 403 {
                // The caller may not list volumes.
            }
        }
        return try ProjectPlaces(
            of: stack, present: present.map(\.spec), listed: listed, isOnNode: isOnNode, content: content)
    }
}

extension EngineClient {
    /// The services of a stack.
    package func services(inStack name: String) async throws -> [Service] {
        try await fetch([Service].self, ["services"], query: [Self.filters(["label": ["\(Stack.nameLabel)=\(name)"]])])
    }
}
