import APIClient
import Compose
import Model
import Platform
import RouteLabels
import Stacks

/// The stack that a staging stack is a copy of.
struct ProductionStack {
    let settings: PushSettings
    let basis: StackBasis
    let services: [Service]
    let connections: [StackConnection]
    /// Its stored variables, and those that its last deployment has read from the environment or from `.env`.
    let values: [String: String]

    var name: String { settings.stack.id }
    var isPushed: Bool { basis.release.source != nil }

    /// - Throws: `Failure` unless it is deployed and the caller may deploy it.
    init(_ name: String, _ session: Session) async throws {
        try StackFileArguments.checkName(name)
        guard let basis = try await session.engine.basis(of: name) else {
            throw try await StackReleases.lack(of: name, session)
        }
        self.basis = basis
        settings = try await session.engine.settings(of: name)
        services = try await session.engine.services(inStack: name).filter { !$0.spec.isOneTimeCommand }
        let source = try await session.engine.source(of: basis.release)
        do {
            connections = try StackConnection.all(in: settings.stack)
            values = try (source?.variableValues() ?? [:]).merging(settings.stack.variables.mapValues(\.value)) { $1 }
        } catch { throw Failure("\(error)") }
    }

    /// The names of the variables that `app connect` has set.
    var connectedVariables: [String] { connections.flatMap(\.storedNames) + [StackConnection.listVariable] }

    /// The variables among the shared names. The other names are external secrets and configs.
    ///
    /// - Throws: `Failure` for a name that is neither, or that belongs to a connection.
    func variables(sharedBy staging: StackSettings.Staging) throws -> [String: StackSettings.Variable] {
        let files = services.flatMap { service -> [String] in
            let container = service.spec.taskTemplate.containerSpec
            return ((container?.secrets ?? []) + (container?.configs ?? [])).compactMap(\.name)
                + [.secret, .config].flatMap { RouteLabels.files($0, in: service.spec.labels) }
        }
        var result: [String: StackSettings.Variable] = [:]
        for shared in staging.shared {
            guard !connectedVariables.contains(shared) else {
                throw Failure(
                    "\(shared) leads to the database of \(name), and cannot be shared",
                    hint: "'clusterctl app connect' gives a staging stack a database of its own.")
            }
            if let value = values[shared] {
                result[shared] = settings.stack.variables[shared] ?? .init(value, isSecret: !value.isEmpty)
            } else if !files.contains(shared) {
                throw Failure(
                    "\(name) has no variable, secret or config \(shared)",
                    hint:
                        "Store it with 'clusterctl stack env set \(name)', or remove it with 'clusterctl staging configure --unshare'."
                )
            }
        }
        return result
    }
}
