import Compose
import Discovery
import HTTP
import Model
import Planning
import Platform
import RouteLabels
import Store
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import Backups
@testable import ControlAPI
@testable import Dispatcher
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
        /// The notes on protections that stay stricter than the definition has them.
        var keptProtections: [String] = []
        /// The paths of the settings that change, by service. A created or removed service has none.
        var changes: [String: [String]] = [:]
        /// Whether it begins by saying that the stack is half-deployed.
        var isHalfDeployed = false
        /// Whether the deployment says that the stack is up to date.
        var isUpToDate = false
    }

    /// Stands in for the builder.
    struct Build {
        /// The digest of the images that it builds; nil if the build fails.
        let digest: String?
    }

    struct BuildFailure: Error {}

    /// A release has failed. Its rollback, if it has one, has ended too.
    struct ReleaseFailure: Error {
        let plan: Plan
        let cause: String
    }

    /// The `--timeout` of releases whose tasks run.
    static let timeout: Duration = .seconds(30)

    let site: ReleaseCluster
    /// Nil if no tasks run.
    let node: StandInNode?
    let backups: MemoryStorage

    var snapshot: Snapshot { site.cluster.snapshot }

    /// Runs a test with a manager that keeps sources in memory.
    ///
    /// - Parameter runsTasks: whether the planners run, and the manager runs tasks.
    static func run(runsTasks: Bool = false, _ body: (StackUsers) async throws -> Void) async throws {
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
        let cluster = try await TestCluster(
            schema: Schema(tables: Schema.clusterTables, kinds: DiscoverySchema.kinds, parts: DiscoverySchema.parts))
        let node = runsTasks ? StandInNode(in: cluster) : nil
        let site = ReleaseCluster(cluster, clock: node) { _, _ in client }
        var manager = TestCluster.node("m1")
        manager.spec.role = .manager
        if runsTasks { manager.abilities?.append(.imageSharing) }
        try await cluster.write { [manager] in try $0.put(manager) }
        try await body(StackUsers(site: site, node: node, backups: MemoryStorage(of: cluster.store)))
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

    /// The route of a stack that has one host. If two services have it, the proxy takes that of the younger one.
    func route(of stack: String) -> WebRoute? {
        let services = snapshot.services(of: stack).sorted { $0.createdAt > $1.createdAt }
        return services.flatMap { RouteSet(of: $0, ProxySettings()).routes }.first
    }

    /// Deploys a source, as `stack deploy --prune`, a push or `app upgrade` does.
    @discardableResult
    func deploy(_ stack: String, _ text: String, by way: Way = .files, as person: String? = nil, build: Build? = nil)
        async throws -> Plan
    {
        let settings = try await site.engine(as: person).settings(of: stack)
        var release: ReleaseSpec
        switch way {
        case .files:
            let variables = settings.stack.variables.mapValues(\.value)
            release = try ComposeText(compose: text, variables: variables, settings: settings).definition(of: stack)
                .release(prunes: true)
        case .push: release = try Self.release(of: ["compose.yaml": text], settings)
        case .template:
            release = try Self.release(of: AppTemplate(.init(id: stack), settings: "", compose: text), settings)
            release.continue(as: .upgrade, after: snapshot.releases(of: stack))
        }
        return try await send(release, as: person, build: build)
    }

    /// Deploys the kept source with a changed override, as `stack edit` does.
    @discardableResult
    func edit(_ stack: String, as person: String? = nil, _ change: (inout StackOverride) throws -> Void) async throws
        -> Plan
    {
        let engine = site.engine(as: person)
        func edit(_ settings: inout PushSettings) throws {
            guard var override = settings.override else { throw Failure("no override is shown") }
            try change(&override)
            settings.override = override
        }
        let releases = try await engine.releases(of: stack)
        guard releases.followTemplate, let basis = releases.basis else {
            return try await send(try await engine.edit(of: stack, reason: "edit", edit), as: person)
        }
        var settings = try await engine.settings(of: stack)
        try edit(&settings)
        guard let template = try await engine.source(of: basis)?.template else { throw Failure("no template is kept") }
        var release = try Self.release(of: template, settings)
        release.continue(as: .edit, after: releases)
        return try await send(release, as: person)
    }

    /// Stores a variable, as `stack env set --no-release` does.
    func store(_ name: String, value: String, in stack: String, as person: String? = nil) async throws {
        try await site.engine(as: person).editSettings(of: stack) { $0.variables[name] = .init(value, isSecret: false) }
    }

    /// Stores a variable and gives it to the service `web`, as `stack env set --service` does.
    @discardableResult
    func set(_ name: String, to value: String, in stack: String, as person: String? = nil) async throws -> Plan {
        try await store(name, value: value, in: stack, as: person)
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
        return Plan(changes: try Self.differences([name: service.spec], [name: spec]))
    }

    /// Replaces the tasks of a stack, as `stack restart` does.
    func restart(_ stack: String, as person: String? = nil) async throws -> Plan {
        let names = try await site.engine(as: person).servicesToRestart(in: stack, named: []).compactMap(\.name)
        guard !names.isEmpty else { throw Failure("no service is shown") }
        for name in names {
            try await update(name, as: person) { $0.taskTemplate.forceUpdate = ($0.taskTemplate.forceUpdate ?? 0) + 1 }
        }
        return Plan(changes: Dictionary(uniqueKeysWithValues: names.map { ($0, []) }))
    }

    @discardableResult
    func rollBack(_ stack: String, to number: Int, as person: String? = nil) async throws -> Plan {
        let (engine, path) = (site.engine(as: person), ["cluster", "stacks", stack, "rollback"])
        let release = try await engine.fetch(ReleaseSpec.self, path, query: [("to", "\(number)")])
        let changes = try await StackCheck.passed(by: release, engine) { try release.changes(from: $0) }.changes
        let hazards = await engine.hazards(of: release, over: snapshot.services(of: stack), returnsData: false)
        let progress = try await engine.fetch(ReleaseProgress.self, path, query: [("to", "\(number)")], method: .post)
        let plan = Plan(hazards: hazards, keptProtections: release.keptProtections, changes: Self.paths(changes))
        return try await follow(progress, of: plan)
    }

    /// Saves the managers' state, as a backup does.
    func backUp() async throws {
        var backup = ClusterBackup(id: "\(site.cluster.store.applied.index)", at: site.cluster.time.wall)
        backup.phase = .done
        try await site.cluster.write { [backup] in
            if $0.snapshot.backupConfiguration == nil { try $0.put(BackupConfiguration.example(at: start)) }
            try $0.put(backup)
        }
        try backups.saveState(to: snapshot.backupRepository(.cluster), tags: [backup.tag])
    }

    /// Removes a stack and keeps its volumes, as `stack rm` does.
    func remove(_ stack: String, as person: String? = nil) async throws {
        let engine = site.engine(as: person)
        try await engine.call(.delete, ["cluster", "stacks", stack], query: [("keepPreview", "1")])
        for service in snapshot.services(of: stack) { try await engine.call(.delete, ["services", service.id]) }
        try await node?.settle()
        for network in snapshot.all(Network.self) where network.labels[StackLabel.name] == stack {
            try await engine.call(.delete, ["networks", network.id])
        }
    }

    /// A client of a leader that can read the backups.
    func engineWithBackups(as person: String? = nil) -> EngineClient {
        let cluster = site.cluster
        let dispatcher = Dispatcher(
            store: cluster.store, proposer: cluster.proposer, clock: cluster.time, members: cluster.members,
            logs: LogBroker())
        return site.engine(as: person) { api in
            let term = LeaderTerm(api: api, dispatcher: dispatcher, members: cluster.members)
            api.use(BackupFeature(term, storage: backups, drillNodes: nil, registries: nil))
        }
    }

    /// Brings a removed stack back from the newest backup, as `backup restore` does after it has restored the data.
    func restore(_ stack: String, as person: String? = nil) async throws -> Plan {
        let (engine, path) = (engineWithBackups(as: person), ["cluster", "stacks", stack, "restore"])
        let restore = try await engine.fetch(StackRestore.self, path + ["plan"], method: .post)
        let plan = Plan(
            changes: Dictionary(uniqueKeysWithValues: restore.services.map { ($0, []) }),
            isHalfDeployed: restore.failedRelease != nil)
        return try await follow(try await engine.fetch(ReleaseProgress.self, path, method: .post), of: plan)
    }

    private static func release(of files: [String: String], _ settings: PushSettings) throws -> ReleaseSpec {
        let folder = try TemporaryDirectory("project")
        return try ProjectBundle(texts: files).definition(
            in: folder.path, settings, variables: settings.stack.variables
        )
        .release(prunes: true)
    }

    private static func release(of template: AppTemplate, _ settings: PushSettings) throws -> ReleaseSpec {
        let choices = TemplateProject.Choices(stack: settings.stack.id, variables: settings.stack.variables, at: start)
        var release = try release(of: TemplateProject(template, choices).files, settings)
        release.template = template
        release.sourceContent?.template = template
        return release
    }

    private func send(_ draft: ReleaseSpec, as person: String?, build: Build? = nil) async throws -> Plan {
        let engine = site.engine(as: person)
        let continuation = try await engine.continuation(of: draft)
        var release = continuation.release
        if node != nil { release.timeoutNanoseconds = Self.timeout.nanoseconds }
        let built = Set(draft.stack.services.compactMap(\.build).flatMap(\.names))
        let isOutdated = { (service: StackService) in
            service.spec.namesImage(among: built)
                && site.services[service.name]?.spec.pinnedImage.digest != build?.digest
        }
        let changes = try await StackCheck.passed(by: release, engine) { [release] state in
            var state = state
            state.failed.formUnion(release.dueReruns(in: state))
            return try StackChanges(release.stackToWrite, from: state, built: built, resolvesImages: isOutdated)
                .sparing(release.spared)
        }.changes
        let digests = try built.map { name in
            guard let digest = build?.digest else { throw BuildFailure() }
            return (name, digest)
        }
        release.note(changes, built: built, digests: Dictionary(uniqueKeysWithValues: digests), isRefreshed: isOutdated)
        // The manager that is asked looks up the digests of tags.
        for (name, image) in release.images where image.needsLookup && node != nil {
            release.images[name]?.name = Program(image: image.name).pinned(as: image.name)
        }
        let plan = Plan(
            hazards: continuation.hazards, setBack: continuation.setBack, keptProtections: release.keptProtections,
            changes: Self.paths(changes),
            isHalfDeployed: continuation.notes.first?.contains("half deployed") == true,
            isUpToDate: changes.isEmpty && changes.leftOver.isEmpty
                && release.stack.unchangedSummary.hasSuffix("up to date"))
        let path = EngineClient.releases(of: release.stack.name)
        return try await follow(
            try await engine.fetch(ReleaseProgress.self, path, method: .post, json: release), of: plan)
    }

    /// - Throws: `ReleaseFailure`.
    private func follow(_ progress: ReleaseProgress, of plan: Plan) async throws -> Plan {
        try await site.lead()
        let release = try #require(snapshot.get(StackRelease.self, progress.release.id))
        guard release.state == .done else { throw ReleaseFailure(plan: plan, cause: release.failure ?? "") }
        return plan
    }

    /// The differences between services, in the form of `Plan.changes`. A service that only restarts has no paths.
    static func differences(_ old: [String: ServiceSpec], _ new: [String: ServiceSpec]) throws -> [String: [String]] {
        var result = Dictionary(
            uniqueKeysWithValues: Set(old.keys).symmetricDifference(new.keys).map { ($0, [String]()) })
        for (name, spec) in new {
            guard let former = old[name], former != spec else { continue }
            let paths = try SpecDifference.list(former, spec).map(\.path)
            if !paths.isEmpty || former.taskTemplate.forceUpdate ?? 0 != spec.taskTemplate.forceUpdate ?? 0 {
                result[name] = paths
            }
        }
        return result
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
