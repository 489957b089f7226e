package import APIClient
package import Compose
import HTTP
package import Model

/// Objects of a cluster that matter for a stack.
package struct StackState: Sendable {
    package var networks: [Network] = []
    package var secrets: [StoredFile] = []
    package var configs: [StoredFile] = []
    /// All services, with and without a stack.
    package var services: [Service] = []
    /// IDs of the stack's services whose tasks are replaced although nothing differs, for example because all have failed.
    package var failed: Set<String> = []
    /// The tasks of the stack's services that may run only once. Empty unless the caller has read them.
    package var tasks: [ClusterTask] = []
    /// The stack's releases, the oldest first; nil if the managers keep none.
    package var releases: [StackRelease]?

    package init(services: [Service] = [], networks: [Network] = []) {
        self.services = services
        self.networks = networks
    }

    package static func load(_ engine: EngineClient) async throws -> StackState {
        var state = StackState()
        state.networks = try await engine.clusterNetworks()
        try await state.loadFiles(engine)
        state.services = try await engine.fetch([Service].self, ["services"], query: [("status", "true")])
        return state
    }

    /// The same, with `failed` and `releases`.
    package static func load(_ engine: EngineClient, of stack: String) async throws -> StackState {
        var state = try await load(engine)
        state.releases = try await engine.releases(of: stack)
        let suspects = state.services(of: stack).filter { $0.mayHaveGivenUp || $0.updateStatus?.state == "paused" }.map(
            \.id)
        guard !suspects.isEmpty, let readings = try? await ServiceReading.load(suspects, of: stack, engine) else {
            return state
        }
        state.failed = Set(suspects.filter { readings[$0].map(OneTimeServices.runsAgain) == true })
        return state
    }

    mutating func loadFiles(_ engine: EngineClient) async throws {
        secrets = try await StoredFiles.load(.secret, engine).all
        configs = try await StoredFiles.load(.config, engine).all
    }

    package func files(_ kind: FileKind) -> StoredFiles {
        StoredFiles(kind: kind, all: kind == .secret ? secrets : configs)
    }

    package func services(of stack: String) -> [Service] {
        services.filter { $0.spec.labels?[Stack.nameLabel] == stack }.sorted { ($0.name ?? "") < ($1.name ?? "") }
    }

    /// Whether a secret or config that belongs to the stack is not there.
    func lacksFiles(of stack: Stack) -> Bool {
        let names = ObjectNames(self)
        return stack.files.contains { !$0.isExternal && names.files(FileKind($0.kind)).named($0.spec.name) == nil }
    }

    /// Secrets and configs that `stack deploy` made for content which no service needs now, nor after a rollback.
    package func outdatedFiles(of stack: Stack) -> [(kind: FileKind, file: StoredFile)] {
        let wanted = Set(stack.files.map(\.spec.name) + (releases ?? []).flatMap(\.files))
        return [FileKind.secret, .config].flatMap { kind in
            files(kind).all.filter { file in
                file.spec.labels?[Stack.nameLabel] == stack.name && file.spec.labels?[Label.stackFile.name] != nil
                    && !wanted.contains(file.spec.name)
                    && !services.contains {
                        file.isUsed(as: kind, by: $0.spec) || file.isUsed(as: kind, by: $0.previousSpec)
                    }
            }.map { (kind, $0) }
        }
    }
}

extension [Service] {
    package var byName: [String: Service] { Dictionary(map { ($0.name ?? "", $0) }) { first, _ in first } }
}

extension FileKind {
    package init(_ kind: StackFile.Kind) { self = kind == .secret ? .secret : .config }
}
