import Compose
import ControlAPI
import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

/// People who use stacks through the managers' API, with the steps that `clusterctl` takes.
struct StackUsers {
    /// The ways in which a source reaches the cluster.
    enum Way: CaseIterable { case files, push, template }

    /// What a plan has said.
    struct Plan {
        var hazards: [String] = []
        var setBack: [String] = []
        /// The paths of the settings that change, by service. A created or removed service has none.
        var changes: [String: [String]] = [:]
    }

    let site: ReleaseCluster

    var snapshot: Snapshot { site.cluster.snapshot }

    /// Runs a test with a manager that keeps sources in memory.
    static func run(_ body: (StackUsers) async throws -> Void) async throws {
        let folder = try TemporaryDirectory("sources")
        let loop = try EventLoop(name: "sources")
        defer { loop.stop() }
        let files = Mutex<[String: [UInt8]]>([:])
        let server = HTTPServer(loop: loop) { request in
            let name = String(request.path.split(byte: "/").last ?? "")
            if request.method == .post {
                let bytes = try await request.body.collect(upTo: 1 << 20)
                files.withLock { $0[name] = bytes }
            }
            return files.withLock { $0[name] }.map { HTTPResponse(.ok, body: HTTPBody($0)) } ?? HTTPResponse(.notFound)
        }
        let client = HTTPClient(try server.listen(on: .unix(folder.file("s"))), loop: loop)
        defer { client.close() }
        let site = try await ReleaseCluster { _, _ in client }
        var manager = TestCluster.node("m1")
        manager.spec.role = .manager
        manager.dispatchLevel = DispatchLevel.current
        try await site.cluster.write { [manager] in try $0.put(manager) }
        try await body(StackUsers(site: site))
        await server.shutdown(within: .zero)
        _ = consume folder
    }

    /// Adds a person, or gives one another role.
    func add(_ name: String, _ role: Role) async throws {
        try await site.cluster.write { transaction in
            var token = AccessToken(id: name, createdAt: start, name: name, hash: name, policy: AccessPolicy([role]))
            token.roles = [role]
            token.version = transaction.get(AccessToken.self, name)?.version ?? token.version
            try transaction.put(token)
        }
    }

    func spec(_ service: String) throws -> ServiceSpec { try #require(site.services[service]).spec }

    func environment(_ service: String) throws -> [String] {
        try spec(service).taskTemplate.containerSpec?.env?.sorted() ?? []
    }

    /// Deploys a source, as `stack deploy --prune`, a push or `app upgrade` does.
    @discardableResult
    func deploy(_ stack: String, _ text: String, by way: Way = .files, as person: String? = nil) async throws -> Plan {
        let settings = try await site.engine(as: person).settings(of: stack)
        var definition: StackDefinition
        if way == .files {
            let compose = ComposeText(
                compose: text, variables: settings.stack.variables.mapValues(\.value), settings: settings)
            definition = try compose.definition(of: stack)
        } else {
            let folder = try TemporaryDirectory("project")
            var files = ["compose.yaml": text]
            if way == .template {
                let template = AppTemplate(.init(id: stack), settings: "", compose: text)
                files = try TemplateProject(
                    template, .init(stack: stack, variables: settings.stack.variables, at: start)
                ).files
            }
            definition = try ProjectBundle(texts: files).definition(
                in: folder.path, settings, variables: settings.stack.variables)
        }
        var release = definition.release(prunes: true)
        release.keepsChanges = way == .template ? true : nil
        return try await send(release, as: person)
    }

    /// Deploys the kept source with a changed override, as `stack edit` does.
    @discardableResult
    func edit(_ stack: String, as person: String? = nil, _ change: (inout StackOverride) throws -> Void) async throws
        -> Plan
    {
        let engine = site.engine(as: person)
        var settings = try await engine.settings(of: stack)
        guard let newest = try await engine.releases(of: stack).last else { throw Failure("no release is shown") }
        let source = try #require(try await engine.source(of: newest))
        var override = try #require(settings.override)
        try change(&override)
        let basis = ReleaseSpec.Basis(settings.stack, newest: newest)
        settings.override = override
        var release = try StackDefinition(again: source, of: try await engine.spec(of: newest), settings: settings)
            .release(prunes: true)
        release.basis = basis
        release.keepsChanges = true
        return try await send(release, as: person)
    }

    /// Stores a variable and gives it to the service `web`, as `stack env set --service` does.
    @discardableResult
    func set(_ name: String, to value: String, in stack: String, as person: String? = nil) async throws -> Plan {
        try await site.engine(as: person).editSettings(of: stack) { $0.variables[name] = .init(value, isSecret: false) }
        return try await edit(stack, as: person) { try $0.set(["environment", name], of: "web", to: "${\(name)}") }
    }

    /// Changes a service by hand, as `service update` does.
    @discardableResult
    func update(_ name: String, as person: String? = nil, _ change: (inout ServiceSpec) -> Void) async throws -> Plan {
        let service = try #require(site.services[name])
        var spec = service.spec
        change(&spec)
        try await site.engine(as: person).call(
            .post, ["services", service.id, "update"], query: [("version", "\(service.version.index)")], json: spec)
        let paths = try SpecDifference.list(service.spec, spec).map(\.path)
        return Plan(changes: paths.isEmpty ? [:] : [name: paths])
    }

    @discardableResult
    func rollBack(_ stack: String, to number: Int, as person: String? = nil) async throws -> Plan {
        let (engine, path) = (site.engine(as: person), ["cluster", "stacks", stack, "rollback"])
        let release = try await engine.fetch(ReleaseSpec.self, path, query: [("to", "\(number)")])
        let changes = try await StackCheck.passed(by: release, engine) { try release.changes(from: $0) }.changes
        let hazards = await engine.hazards(of: release, over: snapshot.services(of: stack), returnsData: false)
        try await engine.call(.post, path, query: [("to", "\(number)")])
        try await site.lead()
        return Plan(hazards: hazards, changes: Self.paths(changes))
    }

    private func send(_ draft: ReleaseSpec, as person: String?) async throws -> Plan {
        let engine = site.engine(as: person)
        let continuation = try await engine.continuation(of: draft)
        var release = continuation.release
        let changes = try await StackCheck.passed(by: release, engine) { [release] in
            try StackChanges(release.stackToWrite, from: $0).sparing(release.spared)
        }.changes
        release.note(changes, built: []) { _ in false }
        try await engine.call(.post, EngineClient.releases(of: release.stack.name), json: release)
        try await site.lead()
        let made = try #require(snapshot.releases(of: release.stack.name).last)
        try #require(made.state == .done, "\(made.failure ?? "")")
        return Plan(hazards: continuation.hazards, setBack: continuation.setBack, changes: Self.paths(changes))
    }

    private static func paths(_ changes: StackChanges) -> [String: [String]] {
        Dictionary(
            uniqueKeysWithValues: changes.services.map { ($0.service.name, $0.differences.map(\.path)) }
                + changes.leftOver.map { ($0.name ?? "", []) })
    }

    /// A stack whose service `web` has data and a route. It has no replicas, so that it converges without nodes.
    static func compose(_ stack: String, version: Int = 1, labels: String = "", web: String = "", more: String = "")
        -> String
    {
        """
        services:
          web:
            image: app:\(version)
            volumes: ["data:/data"]
            deploy: {replicas: 0, labels: {martlet.route: "\(stack).test:80", \(labels)}}
            \(web)
          \(more)
        volumes: {data: {}}
        """
    }
}
