import DockerAPI
import Model

/// The secrets and configs that the node's tasks use, and logins at the registries of their images, in memory alone: a daemon that starts has none until a manager sends them.
struct HeldFiles: Sendable {
    private var contents: [String: AssignedFile] = [:]
    /// Whether a manager has said all that the node needs, since the daemon began.
    private var isComplete = false
    /// The tokens by task ID. An expired one is kept, so that the node can restart its task without a manager.
    var identityTokens: [String: String] = [:]

    mutating func take(_ files: [AssignedFile]) {
        for file in files { contents[file.id] = file }
    }

    /// These are all there are for this node.
    mutating func keep(_ ids: [String]) {
        let kept = Set(ids)
        contents = contents.filter { kept.contains($0.key) }
        isComplete = true
    }

    mutating func drop(_ ids: [String]) {
        for id in ids { contents[id] = nil }
    }

    func supply(of task: ClusterTask) -> TaskStateMachine.Supply {
        let absent = references(of: task).filter { contents[$0.id ?? ""] == nil }
        guard let first = absent.first else {
            return task.spec.identityAudience == nil || identityTokens[task.id] != nil ? .complete : .awaited
        }
        guard isComplete else { return .awaited }
        return .missing("\(first.secretID != nil ? "secret" : "config") not found: \(first.name ?? "")")
    }

    func files(of task: ClusterTask) -> [AssignedFile] {
        let token = identityTokens[task.id].map {
            AssignedFile(id: Label.identity.name, content: Base64Bytes(Array($0.utf8)))
        }
        return references(of: task).compactMap { contents[$0.id ?? ""] } + [token].compactMap(\.self)
    }

    /// The login at the registry of the service's image.
    func login(of serviceID: String) -> RegistryCredentials? {
        let prefix = ServiceLogin.filePrefix(of: serviceID)
        // The former one is dropped after the new one has come.
        let newest = contents.filter { $0.key.hasPrefix(prefix) }.max {
            ($0.key.utf8.count, $0.key) < ($1.key.utf8.count, $1.key)
        }
        return newest.flatMap {
            RegistryCredentials(headerValue: String(decoding: $0.value.content.bytes, as: UTF8.self))
        }
    }

    private func references(of task: ClusterTask) -> [FileReference] { task.spec.containerSpec?.files ?? [] }
}
