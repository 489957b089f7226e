import APIClient
import Compose
import Model
import Platform
import Stacks

/// Finds the services that would go on using the source of an import, which is read-only afterwards.
struct ImportCheck {
    let source: ImportSource
    let connection: StackConnection
    let session: Session

    private var stack: String { connection.client }

    /// Checks the stack as it will be with the connection. It changes nothing.
    func beforeCopy(to provider: Provider, among others: [StackConnection]) async throws {
        let releases = try await session.engine.releases(of: stack)
        guard let basis = releases.basis else { return }
        // Only a deployment reads a commit or a template with new variables. `afterRelease` has the last word for those.
        let isExact = releases.inForce?.source == nil && !releases.followTemplate
        if !isExact {
            let read = try await session.engine.spec(of: basis).variableNames ?? []
            if read.contains(where: [connection.partName("HOST"), connection.variable].contains) { return }
        }
        var assumed = connection
        assumed.network = try await provider.network()
        assumed.variables = Set(connection.variables + [connection.variable ?? ""]).sorted()
        let address = "db://user:\(Identifier.random())@\(provider.service.name ?? ""):1/name"
        assumed.values = Dictionary(uniqueKeysWithValues: assumed.variables.map { ($0, address) })
        let list = try StackConnection.text(of: others.filter { $0.variable != assumed.variable } + [assumed])
        let found = try await users { settings in
            settings.appliesVariables = isExact
            settings.stack.variables.merge(assumed.storedVariables) { $1 }
            settings.stack.variables[StackConnection.listVariable] = .init(list, isSecret: false)
        }
        guard let found else { return }
        throw Failure(
            "\(found) would still lead to the source, which becomes read-only",
            hint: """
                1. In the Compose files, read the connection's variables, with the current values as defaults:
                     DB_HOST: ${\(connection.partName("HOST")):-\(source.hosts.first ?? "")}
                   \(otherParts)
                2. Deploy \(stack). It still uses the source.
                3. Repeat this command.
                If these settings do not lead to this database, add --force.
                """)
    }

    /// Checks the stack as it is deployed.
    func afterRelease() async throws {
        guard let found = try await users({ _ in }) else { return }
        throw Failure(
            "the data is in \(connection.provider), but \(found) still leads to the source, which is read-only",
            hint: "Use ${\(connection.partName("HOST"))} there. \(otherParts)\nThen deploy \(stack).")
    }

    private var otherParts: String {
        let names = ["PORT", "NAME", "USER", "PASSWORD"].map(connection.partName).joined(separator: ", ")
        return "Do the same with \(names), or use \(connection.variable ?? "")."
    }

    /// The settings that name the source after an edit, which is not deployed; nil if there are none.
    private func users(_ edit: (inout PushSettings) throws -> Void) async throws -> String? {
        let release: ReleaseSpec
        do { release = try await session.engine.edit(of: stack, reason: "env", edit) } catch let error as ComposeError {
            throw Failure("\(error)")
        }
        let found = release.stack.settings(naming: Set(source.hosts), except: source.service?.spec.nameInStack)
        return found.isEmpty ? nil : found.joined(separator: ", ")
    }
}
