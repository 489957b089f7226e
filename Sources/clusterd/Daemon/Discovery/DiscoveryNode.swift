import Access
import Discovery
import HTTP
import Model
import Platform
import Store
import Synchronization

/// The discovery API of this node, whatever the node is. A manager answers by the cluster's state. A worker answers by its copy of the
/// catalog, and has a manager answer what is not in it (`DiscoveryNode+Worker.swift`).
final class DiscoveryNode: Sendable {
    /// The catalog as this node knows it: derived from the state on a manager, a copy on a worker.
    let catalog: CatalogKeeper
    /// Answers from it.
    let catalogAPI: CatalogAPI
    /// Takes what clients register here.
    let writer = NodeCatalogWriter()
    let loop: EventLoop
    let name: String
    private let current = Mutex<DiscoveryMember?>(nil)
    private let way = Mutex(Way())
    /// Rights that managers have confirmed for tokens at this node, by the kind of call and the token.
    let admitted = Mutex<[String: CatalogRights]>([:])
    /// Whether the node is a manager whose keys nobody has unlocked yet.
    private let isLocked = Atomic(false)
    /// Whether it is not known yet what the node is: it takes up the part that it had.
    private let isStarting = Atomic(true)

    private let port = Mutex(Port())

    private struct Port {
        weak var server: HTTPServer?
        /// Where changes are noted that come in there; nil for nowhere.
        var audit: AuditLog?
        /// Rights of callers without a token; nil if they may do everything.
        var anonymous: AccessPolicy?
    }

    /// How a node that is no manager answers.
    struct Way: Sendable {
        /// To a manager; nil while the node is in no cluster.
        var reach: ManagerReach?
        /// This node's ID as a member.
        var nodeID: String?
        /// The managers as this node last heard of them.
        var managers: @Sendable () async -> [ManagerEndpoint] = { [] }
        /// Nil if the node is no worker.
        var copy: CatalogCopy?
        /// Keeps the copy up to date.
        var following: Task<Void, Never>?
        /// Services registered at this node; nil before they are read.
        var services: LocalServices?
        /// Runs their checks.
        var checks: Task<Void, Never>?
    }

    /// Open calls that depend on a token, on the API too.
    let calls: OpenCalls
    let requestLimit: TaskRequestLimit

    /// - Parameters:
    ///   - loop: wakes who waits for a change of the catalog.
    ///   - name: what the node is called.
    init(loop: EventLoop, name: String = HostFacts.current.hostname, datacenter: String = "dc1") {
        self.loop = loop
        self.name = name
        calls = OpenCalls(time: loop.time)
        requestLimit = TaskRequestLimit(time: loop.time)
        catalog = CatalogKeeper(loop: loop)
        catalogAPI = CatalogAPI(keeper: catalog, writer: writer, node: name, datacenter: datacenter)
        writer.begin(for: self)
    }

    /// Begins or ceases to answer for a manager.
    func serve(_ member: DiscoveryMember?) {
        current.withLock { $0 = member }
        // Until a manager says otherwise, those who show nothing may do what they could before.
        if let member { review(member.access.now()) } else { calls.review(nil) }
    }

    /// Notes changed rights, and checks open calls against them.
    ///
    /// - Parameter known: nil if the node is no manager any more.
    /// - Returns: whether those may do something else than before who show nothing.
    @discardableResult
    func review(_ known: AccessTokens?) -> Bool {
        calls.review(known)
        return review(anonymous: known?.anonymous?.policy)
    }

    /// The same for those who show nothing. They are not held one by one: there are thousands that wait, and this happens once.
    @discardableResult
    func review(anonymous policy: AccessPolicy?) -> Bool {
        let isNews = port.withLock { port in
            defer { port.anonymous = policy }
            return policy != port.anonymous
        }
        if isNews, policy != nil { port.withLock { $0.server }?.abort { _ in true } }
        return isNews
    }

    /// The server whose requests `respond(onPort:)` answers.
    func listens(by server: HTTPServer) { port.withLock { $0.server = server } }

    /// Says where changes are noted that come in on the port, or at a worker.
    func audits(to log: AuditLog?) { port.withLock { $0.audit = log } }

    /// Whether changes that come in on the port are noted.
    var isAudited: Bool { port.withLock { $0.audit != nil } }

    /// True while the node resumes its part in the cluster.
    func setStarting(_ isStarting: Bool) { self.isStarting.store(isStarting, ordering: .relaxed) }

    /// False until the node has resumed its part in the cluster.
    var hasStarted: Bool { !isStarting.load(ordering: .relaxed) }

    func setLocked(_ isLocked: Bool) { self.isLocked.store(isLocked, ordering: .relaxed) }

    /// How the node answers while it is no manager.
    var worker: Way { way.withLock { $0 } }

    /// Changes how the node answers while it is no manager.
    func changeWay(_ change: (inout Way) -> Void) { way.withLock { change(&$0) } }

    /// The manager that this node is; nil if it is none.
    var member: DiscoveryMember? { current.withLock { $0 } }

    /// Tokens that this node knows as a manager; nil if it is none.
    var tokens: AccessTokens? { member?.access.now() }

    /// Answers a request that came in on the discovery port, where a token is all that anybody can show.
    nonisolated(nonsending) func respond(onPort request: HTTPRequest) async -> HTTPResponse {
        if let methods = DiscoveryAPI.methods(for: request) { return methods }
        let caller: Caller?
        do { caller = try tokens?.caller(onDiscoveryPort: request) } catch { return failure(error) }
        return await audited(request, by: caller ?? .anyone) { await respond(to: $0, of: caller) }
    }

    /// Calls the handler, and records a change in the audit log if that is turned on.
    nonisolated(nonsending) func audited(
        _ request: HTTPRequest, by caller: Caller,
        _ handler: nonisolated(nonsending) (HTTPRequest) async -> HTTPResponse
    ) async -> HTTPResponse {
        guard let audit = port.withLock({ $0.audit }), DiscoveryAPI.rights(for: request).audit != .nothing else {
            return await handler(request)
        }
        var entry = AuditEntry(request, by: caller, clock: audit.time)
        let response: HTTPResponse
        do {
            var whole = request
            entry.object = try await AuditEntry.object(ofTransaction: &whole)
            response = await handler(whole)
        } catch {
            response = failure(error)
        }
        entry.end(response.status)
        // Puts are many: an answer does not wait for its line.
        await audit.note(entry)
        return response
    }

    private nonisolated(nonsending) func respond(to request: HTTPRequest, of caller: Caller?) async -> HTTPResponse {
        do {
            // Whatever else is open here: a token is worth something elsewhere too.
            if caller?.isAnonymous ?? true, request.path.hasPrefix(bytes: "/v1/acl/"), let known = tokens {
                // Never left to the state: it may have a token that is not known here yet.
                throw known.tokens.count == known.userCount
                    ? DiscoveryAPI.withoutTokens
                    : HTTPError(.forbidden, "Permission denied: a token with admin permission on cluster is needed")
            }
            guard let caller else { return await respond(to: request, isAdmitted: false) }
            if catalogAPI.isOpenToAll(request) { return await respond(to: request) }
            let rights = try caller.catalogRights(for: request)
            var request = request
            try await caller.checkTransaction(&request)
            if caller.isAnonymous { return await respond(to: request, within: rights) }
            return try await calls.answer(
                request, needing: DiscoveryAPI.rights(for: request), by: caller, known: { [self] in tokens },
                { [self] in await respond(to: $0, within: rights) })
        } catch {
            return failure(error)
        }
    }

    /// An error as the API responds with it.
    func failure(_ error: any Error) -> HTTPResponse {
        DiscoveryAPI.failure(error, knowsLeader: member?.knowsLeader ?? false)
    }

    /// Answers a request of the discovery API.
    ///
    /// - Parameters:
    ///   - isAdmitted: whether somebody has seen to it that the caller may ask. On a manager that is so.
    ///   - rights: those of an admitted caller.
    nonisolated(nonsending) func respond(
        to request: HTTPRequest, isAdmitted: Bool = true, within rights: CatalogRights = .all
    ) async -> HTTPResponse {
        if let methods = DiscoveryAPI.methods(for: request) { return methods }
        guard let member else {
            do {
                return try await respondAsWorker(to: request, within: isAdmitted ? rights : nil)
            } catch {
                return failure(error)
            }
        }
        guard member.isSound else { return DiscoveryAPI.failure(Self.differs, knowsLeader: member.knowsLeader) }
        if Self.isLocal(request), let services = worker.services {
            do { return try await services.respond(to: request, within: rights) } catch { return failure(error) }
        }
        return await DiscoveryAPI(cluster: member, within: rights).respond(to: request)
    }

    /// This node as the catalog has it, or will have it.
    var ownNode: CatalogNode {
        let id = worker.nodeID
        if let node = id.flatMap({ catalog.current.node(id: $0, expecting: name) }) { return node }
        let address = HostAddresses.current.main(towards: []) ?? .loopback
        return CatalogNode(id: id ?? "", name: name, ownAddress: "\(address)")
    }

    /// The IDs of the nodes that are managers, as far as this one knows.
    var managerIDs: Set<String> {
        get async {
            if let member {
                return Set(member.store.snapshot.managers.filter { $0.currentRole == .manager }.map(\.id))
            }
            return Set(await worker.managers().map(\.nodeID))
        }
    }

    /// Whether those may read the catalog who show no token.
    var isOpen: Bool { port.withLock { $0.anonymous }?.allows(.read, .catalog) ?? true }

    /// Whether the request is about what is registered at this node.
    static func isLocal(_ request: HTTPRequest) -> Bool { request.path.utf8.starts(with: "/v1/agent/".utf8) }

    /// Why the node takes no part in a cluster at the moment; nil if it is in none.
    var delay: HTTPError? {
        if isLocked.load(ordering: .relaxed) { return Self.locked }
        return isStarting.load(ordering: .relaxed) ? Self.starting : nil
    }

    private static let differs = HTTPError(
        .internalServerError,
        "The state of this manager is being replaced because it differs from the others. Use another manager.")

    private static let locked = HTTPError(
        .internalServerError,
        "No cluster leader: this manager is locked and needs to be unlocked with 'clusterctl unlock'. Or use another one."
    )

    private static let starting = HTTPError(
        .internalServerError, "No cluster leader: this node is starting. Try again in a moment, or use another one.")

    static let noCluster = HTTPError(
        .internalServerError,
        "No cluster leader: this node is not in a cluster. Run 'clusterctl init' to create one or 'clusterctl join' to join one."
    )
}
