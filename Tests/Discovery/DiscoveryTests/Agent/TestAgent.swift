import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Discovery

/// The agent of a node with a catalog that takes its writes at once, or refuses them.
final class TestAgent: Sendable {
    /// Commands of checks in containers.
    struct Commands: CheckCommandRunner {
        func run(
            _ command: [String], inContainer container: String, timeout: Duration, outputLimit: Int
        ) async throws -> CheckCommandOutput {
            guard container == "db" else { throw HTTPError(.notFound, "No such container: \(container)") }
            return CheckCommandOutput(
                exitCode: Int32(command.count), output: Array("ran \(command.joined(separator: " "))".utf8))
        }
    }

    final class Writer: CatalogWriter {
        let catalog: CatalogKeeper
        private let isCutOff = Mutex(false)
        private let refused = Mutex((service: "", times: 0))
        private let count = Mutex(0)

        init(_ catalog: CatalogKeeper) { self.catalog = catalog }

        var writes: Int { count.withLock { $0 } }
        func cutOff(_ isCutOff: Bool) { self.isCutOff.withLock { $0 = isCutOff } }

        /// How many writes were refused.
        var refusals: Int { refused.withLock { $0.times } }
        /// Refuses each write with the service.
        func refuse(_ service: String) { refused.withLock { $0.service = service } }

        func write(_ changes: [CatalogChange]) async throws {
            if isCutOff.withLock({ $0 }) { throw HTTPError(.serviceUnavailable, "no leader") }
            try refused.withLock { refused in
                let isRefused = changes.contains { change in
                    if case .put(.service(let service)) = change { service.id == refused.service } else { false }
                }
                guard isRefused else { return }
                refused.times += 1
                throw HTTPError(.badRequest, "service \(refused.service) is refused")
            }
            count.withLock { $0 += 1 }
            catalog.apply(changes, at: catalog.current.revision + 1)
        }
    }

    let clock: HandClock
    let loop: EventLoop
    let catalog: CatalogKeeper
    let writer: Writer
    let services: LocalServices
    private let run: Task<Void, Never>

    /// - Parameter servers: the IDs of the managers; the node itself is `n1`.
    init(
        _ folder: String, clock: HandClock = HandClock(), allowsScripts: Bool = false, servers: Set<String> = ["n1"],
        sandboxes: (any TaskSandboxes)? = nil
    ) async throws {
        self.clock = clock
        let loop = try EventLoop(name: "agent", time: clock)
        self.loop = loop
        let catalog = CatalogKeeper(loop: loop)
        self.catalog = catalog
        writer = Writer(catalog)
        let node = CatalogNode(id: "n1", name: "host1", address: "10.0.0.1", meta: ["rack": "a"])
        catalog.apply(
            [
                .put(.node(node)), .put(.node(CatalogNode(id: "n2", name: "host2", address: "10.0.0.2"))),
                .put(.check(CatalogCheck(node: "host2", id: "serfHealth", name: "up", status: .critical))),
                .put(.service(CatalogService(node: "host1", id: "shop.1.x", name: "shop", taskID: "x"))),
                .put(.check(CatalogCheck(node: "host1", id: "x", name: "x", status: .passing, serviceID: "shop.1.x"))),
            ], at: 1)
        var settings = LocalServicesSettings(allowsScripts: allowsScripts, servers: { servers })
        settings.sandboxes = sandboxes
        let services = try LocalServices(
            directory: folder, node: { node }, catalog: catalog, writer: writer, runner: Commands(), loop: loop,
            settings: settings)
        self.services = services
        // On the loop from the first step, so that it runs once the loop has settled.
        run = Task(executorPreference: loop) { await services.run() }
        try await loop.settle()
    }

    /// Ends as a daemon that is stopped.
    func stop() async {
        run.cancel()
        await run.value
        loop.stop()
    }

    @discardableResult
    func ask(
        _ method: HTTPMethod, _ path: String, _ body: String = "", within rights: CatalogRights = .all
    ) async -> Answer {
        let request = HTTPRequest(method, "/v1/agent/" + path, body: HTTPBody(body))
        let response: HTTPResponse
        do {
            response = try await services.respond(to: request, within: rights)
        } catch {
            response = DiscoveryAPI.failure(error, knowsLeader: true)
        }
        let text = try? await response.body.collect(upTo: 1 << 24)
        return Answer(response: response, text: String(decoding: text ?? [], as: UTF8.self))
    }

    func status(of check: String) async -> CatalogCheck.Status? { await services.registry.check(check)?.state.status }

    /// What the catalog says of an instance.
    func instance(_ id: String) -> CatalogInstance? { catalog.current.instance(onNode: "host1", id: id) }
}
