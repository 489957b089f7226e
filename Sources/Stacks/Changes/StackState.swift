import Compose
import HTTP
import Model

/// Objects of a cluster that matter for a stack.
struct StackState: Sendable {
    var networks: [Network] = []
    var secrets: [StoredFile] = []
    var configs: [StoredFile] = []
    /// All services, with and without a stack.
    var services: [Service] = []
    /// IDs of the stack's services whose tasks have all failed and are not restarted. A deployment runs them again.
    var failed: Set<String> = []

    static func load(_ session: Session) async throws -> StackState {
        var state = StackState()
        state.networks = try await session.clusterNetworks()
        state.secrets = try await StoredFiles.load(.secret, session).all
        state.configs = try await StoredFiles.load(.config, session).all
        state.services = try await session.engine.fetch([Service].self, ["services"], query: [("status", "true")])
        return state
    }

    /// The same, with `failed`.
    static func load(_ session: Session, withFailuresOf stack: Stack) async throws -> StackState {
        var state = try await load(session)
        for service in state.services(of: stack.name) where service.mayHaveGivenUp {
            guard let (current, tasks, nodes) = try? await ConvergenceWait.read(service.id, session) else { continue }
            // Tasks that have completed must not run twice, so one of them prevents the repetition.
            let lines = Convergence(service: current, tasks: tasks, nodes: nodes).lines
            if !lines.isEmpty, lines.allSatisfy(\.hasFailed) { state.failed.insert(service.id) }
        }
        return state
    }

    func files(_ kind: FileKind) -> StoredFiles { StoredFiles(kind: kind, all: kind == .secret ? secrets : configs) }

    func services(of stack: String) -> [Service] {
        services.filter { $0.spec.labels?[Stack.nameLabel] == stack }.sorted { ($0.name ?? "") < ($1.name ?? "") }
    }

    /// Whether a secret or config that belongs to the stack is not there.
    func lacksFiles(of stack: Stack) -> Bool {
        stack.files.contains { file in
            !file.isExternal && !files(FileKind(file.kind)).all.contains { $0.spec.name == file.spec.name }
        }
    }

    /// Secrets and configs that `stack deploy` made for content which no service needs now, nor after a rollback.
    func outdatedFiles(of stack: Stack) -> [(kind: FileKind, file: StoredFile)] {
        let wanted = Set(stack.files.map(\.spec.name))
        return [FileKind.secret, .config].flatMap { kind in
            files(kind).all.filter { file in
                file.spec.labels?[Stack.nameLabel] == stack.name && file.spec.labels?[Stack.fileLabel] != nil
                    && !wanted.contains(file.spec.name)
                    && !services.contains {
                        FileUpdate.uses(kind, $0.spec, file) || FileUpdate.uses(kind, $0.previousSpec, file)
                    }
            }.map { (kind, $0) }
        }
    }
}

extension Service {
    /// Whether no task runs, restarts are limited, and it is a deployment that starts the tasks.
    fileprivate var mayHaveGivenUp: Bool {
        let policy = spec.taskTemplate.restartPolicy
        let isLimited = policy?.condition == RestartPolicy.Condition.none || (policy?.maxAttempts ?? 0) > 0
        let waitsForTrigger = ["martlet.schedule", "martlet.job.parameters"].contains { spec.labels?[$0] != nil }
        return serviceStatus?.runningTasks == 0 && isLimited && !waitsForTrigger && spec.group == nil
    }
}

extension FileKind {
    init(_ kind: StackFile.Kind) { self = kind == .secret ? .secret : .config }
}
