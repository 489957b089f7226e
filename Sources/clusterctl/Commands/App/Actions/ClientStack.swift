import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// The connections of a stack to providers. It need not be deployed yet.
struct ClientStack {
    static let variableOption = Syntax.Option.value(
        "variable", "NAME", "Variable for the database URL (default \(defaultVariable))")
    /// The options that describe a new connection.
    static let options: [Syntax.Option] = [
        .value("database", "NAME", "Name of the database and its user (default STACK)"), variableOption,
        .repeated(
            "service", "NAME", "Connect only this service (default those that use the variable, or all if none does)"),
    ]

    private static let defaultVariable = "DATABASE_URL"

    let settings: StackSettings
    let connections: [StackConnection]
    private let session: Session

    var name: String { settings.id }

    /// Fails unless the caller may deploy the stack.
    init(_ name: String, _ session: Session) async throws {
        try StackFileArguments.checkName(name)
        settings = try await session.engine.settings(of: name).stack
        guard settings.preview == nil else { throw Failure("\(name) is a preview, which cannot be connected") }
        do { connections = try StackConnection.all(in: settings) } catch { throw Failure("\(error)") }
        self.session = session
    }

    /// Whether a connection may set a variable of this name.
    static func isFreeName(_ name: String) -> Bool {
        name.utf8.first?.isDigit == false && name.utf8.allSatisfy { $0.isAlphanumeric || $0 == UInt8(ascii: "_") }
            && !["MARTLET_", "COMPOSE_"].contains { name.hasPrefix(bytes: $0) }
    }

    /// The connection that `options` describe. It is the stored one with their changes, if that has the same variable.
    func connection(to provider: String, _ arguments: Arguments) async throws -> StackConnection {
        guard provider != name else { throw arguments.usage("a stack cannot be connected to itself") }
        let variable = arguments.value("variable") ?? Self.defaultVariable
        guard Self.isFreeName(variable) else {
            throw arguments.invalid("variable", variable, "a name such as DATABASE_URL")
        }
        var connection =
            connections.first { $0.variable == variable }
            ?? StackConnection(client: name, provider: provider, name: name, variable: variable)
        connection.name = arguments.value("database") ?? connection.name
        guard Stack.isName(connection.name) else {
            throw arguments.invalid("database", connection.name, "up to 62 letters, digits, '-' and '_'")
        }
        try await checkStaging(connection)
        guard arguments.flag("service") else { return connection }
        let keys = try await StackEdit.keys(of: arguments.values("service"), in: name, session)
        if try await !session.engine.services(inStack: name).isEmpty {
            _ = try await StackServiceNames.choose(keys, of: name, session)
        }
        connection.services = keys.sorted()
        return connection
    }

    /// Keeps a staging stack from production's database, which a command would otherwise open, replace or lock.
    private func checkStaging(_ connection: StackConnection) async throws {
        guard let staging = settings.staging else { return }
        guard staging.allowsOutbound else {
            throw Failure(
                "\(name) has no outbound access, which the network of \(connection.provider) would give it",
                hint: "Run 'clusterctl staging configure \(name) --outbound allow' first.")
        }
        let taken = try await ClientStack(staging.production, session).connections
        if taken.contains(where: { $0.provider == connection.provider && $0.name == connection.name }) {
            throw Failure(
                "\(staging.production) uses the database \(connection.name) of \(connection.provider)",
                hint: "Leave out --database. 'clusterctl staging refresh \(name)' copies the data.")
        }
    }

    /// Asks before a connection overwrites variables that are not its own.
    func confirmVariables(of new: StackConnection, _ arguments: Arguments) async throws {
        let own = connections.first { $0.variable == new.variable }?.storedNames ?? []
        let taken = new.storedNames.filter { settings.variables[$0] != nil && !own.contains($0) }
        guard !taken.isEmpty else { return }
        try await arguments.confirm("Replace \(taken.joined(separator: ", ")) of \(name)?", in: session)
    }

    /// Grants the network, stores the connection in place of the one with the same variable, and deploys it.
    func add(_ connection: StackConnection, _ arguments: Arguments) async throws {
        do { try await session.engine.call(.post, grant(of: connection)) } catch let error as EngineError
            where error.status == 403
        {
            session.console.warn(of: [
                "other deployers of \(name) need the network too. An administrator grants it with "
                    + "'clusterctl stack configure \(name) --network \(connection.network)'"
            ])
        }
        let others = connections.filter { $0.variable != connection.variable }
        try await store(others + [connection], arguments)
    }

    /// Stores the connection for the next release.
    func storeWithoutRelease(_ connection: StackConnection) async throws {
        let list = try StackConnection.text(
            of: connections.filter { $0.variable != connection.variable } + [connection])
        try await session.engine.editSettings(of: name) {
            $0.variables.merge(connection.storedVariables) { $1 }
            $0.variables[StackConnection.listVariable] = .init(list, isSecret: false)
        }
    }

    /// Gives the variables of a connection the values that they had when this stack was read.
    func restoreVariables(of connection: StackConnection) async throws {
        try await session.engine.editSettings(of: name) { current in
            for name in connection.storedNames { current.variables[name] = settings.variables[name] }
        }
    }

    /// Removes connections with their variables, and deploys that.
    func remove(_ removed: [StackConnection], _ arguments: Arguments) async throws {
        try await store(connections.filter { !removed.contains($0) }, arguments)
    }

    private func store(_ wanted: [StackConnection], _ given: Arguments) async throws {
        var variables = Dictionary(wanted.flatMap(\.storedVariables)) { $1 }
        if !wanted.isEmpty {
            variables[StackConnection.listVariable] = .init(try StackConnection.text(of: wanted), isSecret: false)
        }
        let values = variables.map { (name: $0.key, value: $0.value.value) }
        let former = connections.flatMap(\.storedNames) + [StackConnection.listVariable]
        let removed = Set(former).subtracting(values.map(\.name)).filter { settings.variables[$0] != nil }
        let releases = try await session.engine.releases(of: name)
        var arguments = Arguments(path: given.path)
        arguments.values = ["secret": [""], "as-variable": [""], "yes": [""]]
        arguments.values["apply"] = releases.isEmpty ? nil : [""]
        try await VariableChange(
            stack: name, values: values.sorted { $0.name < $1.name }, removed: removed.sorted(), receivers: [],
            path: \.variables, releases: releases, arguments: arguments, session: session, isForced: true,
            plain: Set(variables.filter { !$0.value.isSecret }.keys)
        ).run()
        for connection in connections where !wanted.contains(where: { $0.network == connection.network }) {
            // Only an administrator can revoke a grant, and the network may have been removed.
            _ = try? await session.engine.call(.delete, grant(of: connection))
        }
    }

    private func grant(of connection: StackConnection) -> [String] {
        ["cluster", "stacks", name, "networks", connection.network]
    }
}
