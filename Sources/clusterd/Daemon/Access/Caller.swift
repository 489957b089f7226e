import Access
import Channels
import ControlAPI
import Discovery
import DockerAPI
import HTTP
import Model
import Planning
import Platform

/// A caller of the API, and its rights.
struct Caller: Sendable, Equatable {
    enum Identity: Sendable, Equatable {
        /// A process of this user, over the unix socket, whose file says who may open it.
        case local(user: UInt32?)
        /// A manager hands on what it has let in.
        case manager(String)
        case client(ClientIdentity)
        case token(String)
        case user(String)
        /// A task on the socket in its sandbox.
        case task(id: String, service: String)
        /// Anybody who reaches a port that was opened to all.
        case anyone
    }

    enum Right: Sendable, Equatable {
        case read, all
        case policy(AccessPolicy)
    }

    let identity: Identity
    private(set) var right: Right
    /// The id of the token that it shows.
    private(set) var tokenID: String?
    /// When the token, or the client's certificate, ends by itself.
    private(set) var endsAt: Timestamp?
    /// The hash of the session that it uses.
    private var session: String?
    /// The name of the user whose process has connected to the unix socket, if it is known.
    private var person: String?

    /// Any caller of a port without access control.
    static let anyone = Caller(identity: .anyone, right: .all)

    private init(identity: Identity, right: Right) { (self.identity, self.right) = (identity, right) }

    /// The holder of a token, or of one of its sessions.
    init(_ token: AccessToken, session: TokenSession? = nil) {
        identity = token.userName.map(Identity.user) ?? .token(token.tokenName)
        right = .policy(token.policy)
        tokenID = token.id
        endsAt = session?.expiresAt ?? token.expiresAt
        self.session = session?.hash
    }

    /// Somebody who logs in as this user, for the audit log.
    init(loggingInAs name: String) { self.init(identity: .user(name), right: .policy(AccessPolicy(rules: []))) }

    /// A caller of the discovery port without a token, to whom this policy applies.
    init(anonymous policy: AccessPolicy) {
        (identity, right) = (.token(AccessToken.anonymous), .policy(policy))
    }

    /// A task that calls the Consul HTTP API.
    init(_ task: TaskCaller) {
        self.init(identity: .task(id: task.taskID, service: task.serviceName), right: .policy(task.policy))
    }

    /// The caller of a request for keys, with its rights to the keys of the stacks that it may deploy.
    func withStackKeys(for request: HTTPRequest, _ tokens: () -> AccessTokens?) -> Caller {
        guard case .policy(var policy) = right, let tokenID, !isAnonymous, policy.mayAllow(.write, .service),
            request.path.hasPrefix(bytes: "/v1/kv/") || request.path == Self.transactionPath,
            !policy.allows(.write, .key), let view = tokens()?.view(ofToken: tokenID)
        else { return self }
        policy.rules += view.stackKeyRules(for: DiscoveryAPI.rights(for: request).need?.key)
        var caller = self
        caller.right = .policy(policy)
        return caller
    }

    /// Whether this is a caller without a token where tokens are needed.
    var isAnonymous: Bool { identity == .token(AccessToken.anonymous) }

    /// Whether only the labels of an object decide about a call, and not its kind alone.
    func isBoundToLabels(by rights: RouteRights) -> Bool {
        guard case .policy(let policy) = right, rights.scope == .byLabels, let need = rights.need else { return false }
        return !policy.allows(need.access, need.kind)
    }

    /// Whether the caller's token, as it is now, still allows a call that is open.
    func mayGoOn(with request: HTTPRequest, needing rights: RouteRights, _ known: AccessTokens) -> Bool {
        guard let token = tokenID.flatMap({ known.tokens[$0] }), token.expiresAt.map({ known.now < $0 }) ?? true else {
            return false
        }
        if let session, token.session(session, now: known.now) == nil { return false }
        let present = Caller(token).withStackKeys(for: request) { known }
        do {
            try present.check(request, against: rights)
            return true
        } catch {
            // A call that is limited to names would go on with the names that it began with.
            guard DiscoveryAPI.serves(request.path), let names = try? present.catalogRights(for: request) else {
                return false
            }
            return names == (try? catalogRights(for: request))
        }
    }

    /// Finds the caller by its session, its certificate, or else its token.
    ///
    /// - Throws: `HTTPError` 401 or 403.
    init(_ request: HTTPRequest, _ tokens: () -> AccessTokens?) throws(HTTPError) {
        if request.peer.entrance == .browser, let word = AccessTokens.word(of: request),
            let caller = tokens()?.caller(ofSession: word)
        {
            self = caller
        } else if case .secured(nil) = request.peer.entrance, let word = AccessTokens.word(of: request) {
            guard let tokens = tokens() else {
                throw HTTPError(
                    .forbidden,
                    "Permission denied: tokens are only accepted by managers that are not locked"
                )
            }
            if let caller = tokens.caller(ofSession: word, inTerminal: true) {
                self = caller
            } else {
                self.init(try tokens.find(word))
            }
        } else {
            if case .secured(let certificate?) = request.peer.entrance,
                tokens()?.revoked.contains(certificate.serial) == true
            {
                throw HTTPError(
                    .unauthorized,
                    "this client certificate was revoked (serial \(certificate.serial)). Ask an administrator of the cluster for a new one"
                )
            }
            try self.init(request.peer)
        }
    }

    /// - Throws: `HTTPError` 401 for one who has not said who it is, 403 for one who is nobody here.
    init(_ peer: HTTPPeer) throws(HTTPError) {
        switch peer.entrance {
        case .local(let user):
            (identity, right) = (.local(user: user), .all)
            person = peer.person
        case .open: (identity, right) = (.anyone, .all)
        case .browser: throw HTTPError(.unauthorized, "the session has ended")
        case .secured(nil):
            throw HTTPError(
                .unauthorized,
                "a client certificate or a token is required. Run 'clusterctl manager client-certificate NAME --out DIR' on a "
                    + "manager to create a certificate")
        case .secured(let certificate?):
            guard let client = certificate.client else {
                throw HTTPError(
                    .forbidden,
                    "this is not a client certificate: its organizational unit (OU) must be admin or read-only")
            }
            (identity, right) = (.client(client), client.role == .admin ? .all : .read)
            endsAt = certificate.notAfter
        case nil:
            guard let node = peer.nodeID else { throw HTTPError(.unauthorized, "unknown caller") }
            (identity, right) = (.manager(node), .all)
        }
    }

    var isManager: Bool { if case .manager = identity { true } else { false } }

    /// The request as its handler gets it, here or on another node: with the caller's name, token and `ReachLimit`.
    ///
    /// - Throws: `HTTPError` 403 for a call that goes beyond what the caller may.
    func admit(_ request: HTTPRequest, to rights: RouteRights) throws(HTTPError) -> HTTPRequest {
        try check(request, against: rights)
        // A manager has set these headers for the caller that it admitted.
        if isManager { return request }
        var admitted = request
        admitted.headers[AccessToken.callerField] = tokenID
        admitted.headers[CallerName.field] = "\(self)"
        ImageLimit.unlimited.write(to: &admitted.headers)
        admitted.headers[ReachLimit.field] = reachLimit(for: rights)
        admitted.headers[ReachLimit.isolationField] =
            if case .policy(let policy) = right { policy.require?.description } else { nil }
        return admitted
    }

    /// The value of `ReachLimit.networksField`. A build cannot name more networks than fit into a header.
    func readableNetworks(among networks: [Network]) -> String? {
        guard case .policy(let policy) = right, !policy.allows(.read, .network) else { return nil }
        let readable = networks.filter { policy.allows(.read, .network, labels: $0.labels) }
        return (["only"] + readable.prefix(100).flatMap { [$0.networkName, $0.id] }).joined(separator: " ")
    }

    /// The right that the caller lacks to reach the node. Nil also for a token that is admitted by labels: the leader checks these.
    private func reachLimit(for rights: RouteRights) -> String? {
        guard rights.reach == .possible, case .policy(let policy) = right, let need = rights.need,
            policy.allows(need.access, need.kind), !policy.allows(.admin, need.kind)
        else { return nil }
        return "\(self) lacks admin permission on \(need.kind.rawValue)"
    }

    /// - Throws: `HTTPError` 403 for a call that goes beyond what the caller may.
    func check(_ request: HTTPRequest, against rights: RouteRights) throws(HTTPError) {
        switch right {
        case .all: return
        case .read: if rights.admitsReadOnly { return }
        case .policy(let policy):
            guard let need = rights.need, !policy.allows(need.access, need.kind, key: need.key, isSingle: need.isSingle)
            else { return }
            // Its body names the keys.
            if request.path == Self.transactionPath, policy.rules.contains(where: { $0.allows(.read, .key) }) { return }
            let hasRuleWithLabels = policy.mayAllow(need.access, need.kind)
            if rights.scope == .byLabels, hasRuleWithLabels { return }
            throw HTTPError(
                .forbidden,
                "Permission denied: \(self) lacks \(need.access.rawValue) permission on \(need.kind.rawValue)"
                    + (need.key.map { " '\($0.prefix(200))'" } ?? "")
                    + (hasRuleWithLabels ? ". This call needs a rule without labels" : ""))
        }
        throw HTTPError(
            .forbidden,
            "\(self) has read-only access. \(request.method) \(request.path.prefix(200)) needs an admin certificate")
    }
}

extension Caller: CustomStringConvertible {
    var description: String {
        switch identity {
        case .local(let user): person ?? "uid \(user.map { "\($0)" } ?? "unknown")"
        case .manager(let node): "manager \(node)"
        case .client(let client): client.description
        case .token(let name): "token \(name)"
        case .user(let name): "user \(name)"
        case .task(let id, let service): "task \(id) of \(service)"
        case .anyone: "anyone"
        }
    }
}
