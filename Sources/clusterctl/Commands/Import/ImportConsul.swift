import APIClient
import HTTP
import Importers
import Model
import Platform

/// Copies keys and hand-registered services from Consul into the cluster.
enum ImportConsul: Command {
    static let syntax = Syntax(
        path: ["import", "consul"], summary: "Copy keys and hand-registered services from Consul into the cluster",
        positionals: [.init("ADDRESS", "Consul's HTTP API, such as http://192.0.2.9:8500")],
        options: [
            .value("prefix", "PREFIX", "Copy only keys that begin with it"),
            .flag("keys-only", "Do not copy services"),
            .flag("overwrite", "Replace keys and services that differ in the cluster"),
            .flag(
                "limited-token", "Accept a token without the policy global-management, from which Consul may hide data"),
            .flag("dry-run", "Show the plan and change nothing"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ],
        notes: [
            "Consul is only read. The token and the TLS files come from CONSUL_HTTP_TOKEN, CONSUL_HTTP_TOKEN_FILE, CONSUL_CACERT, "
                + "CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY. The command can be repeated."
        ],
        examples: [.init("clusterctl import consul http://192.0.2.9:8500 --dry-run", "Show what would be copied")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (console, engine) = (session.console, session.engine)
        let server = try ConsulServer(arguments.positionals[0], environment: session.environment)
        if !arguments.flag("limited-token"), try await !server.readsEverything() {
            throw Failure(
                "Consul may hide keys and services from this token",
                hint: "Set CONSUL_HTTP_TOKEN to a token with the policy global-management, or use --limited-token.")
        }
        let (prefix, withServices) = (
            String(arguments.value("prefix")?.drop { $0 == "/" } ?? ""), !arguments.flag("keys-only")
        )
        let consul = try await ConsulContent(prefix: prefix, withServices: withServices, read: server.read)
        let cluster = try await ConsulContent(prefix: prefix, withServices: withServices) { path, query in
            let response = try await engine.open(
                .get, path, query: query.map { ($0, nil) }, api: KeyValueStore.api, accepting: [404])
            return response.status == .notFound ? nil : try await response.body.collect(upTo: ConsulServer.answerLimit)
        }
        let plan = ConsulPlan(
            from: consul, to: cluster, nodes: try await engine.nodes().map(\.description.hostname),
            overwrites: arguments.flag("overwrite"))
        let titles = plan.registrations.map {
            "service \($0["Service"]?["ID"]?.plain ?? "") on \($0["Node"]?.plain ?? "")"
        }
        for line in titles.map({ "+ \($0)" }) + plan.notes.map({ "Note: \($0)" }) {
            console.line(Terminal.harmless(line))
        }
        let (keys, services) = (plan.keys.count.of("key"), titles.count.of("service"))
        console.line("To import: \(keys), \(services). Already in the cluster: \(plan.unchanged)")
        console.line("Tokens, policies, sessions, prepared queries and the service mesh are not imported")
        guard !arguments.flag("dry-run"), !plan.keys.isEmpty || !titles.isEmpty else { return }
        try await ImportDocker.confirm("Import them?", arguments, session)
        var batch = KeyValueImport.Batch()
        for key in plan.keys.map({ ExportedKey(key: $0.key, flags: $0.flags, value: $0.value ?? "") }) {
            if !batch.holds(key) {
                _ = try await batch.send(engine)
                batch = KeyValueImport.Batch()
            }
            batch.add(key, from: "key \(Terminal.harmless(key.key))")
        }
        _ = try await batch.send(engine)
        for (title, registration) in zip(titles, plan.registrations) {
            guard case .object(let body) = registration else { continue }
            do { try await CatalogCall.change("register", body, session) } catch let error as EngineError {
                throw Failure(
                    "the cluster refuses the \(title): \(error.plainMessage)", hint: "All keys were imported.")
            }
        }
        console.line("\(keys) and \(services) imported")
    }
}
