import APIClient
import Compose
import Model
import Platform
import Stacks

/// Copies a database that production has from `app connect` into that of its staging stack.
struct DatabaseCopy {
    private let source: StackConnection
    private let target: StackConnection
    /// That of `target`.
    private let provider: Provider
    /// The IDs of the networks on which the source is reachable.
    private let networks: [String]

    /// One for each variable that connects both stacks. It warns of production's other databases.
    ///
    /// - Throws: `Failure` if a provider cannot copy, or if production uses the database that would be replaced.
    static func all(from production: ProductionStack, to staging: StackSettings, _ session: Session) async throws
        -> [DatabaseCopy]
    {
        let own: [StackConnection]
        do { own = try StackConnection.all(in: staging) } catch { throw Failure("\(error)") }
        var copies: [DatabaseCopy] = []
        for source in production.connections where source.variable != nil {
            guard let target = own.first(where: { $0.variable == source.variable }) else {
                session.console.warn(of: [
                    "the database \(source.name) of \(source.provider) is not copied. Run 'clusterctl app connect \(source.provider) \(staging.id)' first"
                ])
                continue
            }
            guard !production.connections.contains(where: { $0.provider == target.provider && $0.name == target.name })
            else { throw Failure("\(production.name) uses the database \(target.name) of \(target.provider) too") }
            let origin = try await Provider(source.provider, with: .connect, session)
            copies.append(
                DatabaseCopy(
                    source: source, target: target,
                    provider: try await Provider(target.provider, with: .clone, session),
                    networks: origin.service.spec.attachedNetworks.prefix(1).map(\.target)))
        }
        return copies
    }

    /// The step in words.
    var plan: String {
        "the database \(target.name) of \(target.provider) gets a copy of \(source.name) of \(source.provider)"
    }

    func run() async throws {
        var request = provider.request(for: target)
        request["Step"] = .string("clone")
        request["Replace"] = .bool(true)
        request["Source"] = .object(["URL": .string(source.values[source.variable ?? ""] ?? "")])
        request["Variables"] = .object(target.values.mapValues(JSONValue.string))
        _ = try await provider.runInNewTask(.clone, request, joining: networks)
    }
}
