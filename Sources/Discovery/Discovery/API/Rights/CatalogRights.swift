public import HTTP
public import Model
internal import Platform

/// The rights of a caller that may read or change only some services, nodes, prepared queries, sessions or keys. Its policy does not allow the
/// call as a whole, so the routes hold the call to the names that it is about.
public struct CatalogRights: Codable, Hashable, Sendable {
    /// Nil if the call is allowed whatever names it is about.
    private var policy: AccessPolicy?
    /// Whether answers say that something was left out. Consul does not tell callers without a token.
    private(set) var showsGaps = false
    /// The calling task; nil for all other callers.
    public private(set) var task: TaskCaller?

    /// Those of a caller that may make the call as a whole.
    public static let all = CatalogRights()

    private init() {}

    /// Those of a task, for any call.
    public init(of task: TaskCaller) {
        policy = task.policy
        self.task = task
    }

    /// Nil if names make no difference: the policy has no rules with names, or the call is about something else.
    public init?(_ policy: AccessPolicy, for request: HTTPRequest, isAnonymous: Bool) {
        showsGaps = !isAnonymous
        if request.path.hasPrefix(bytes: "/v1/kv/") {
            let rules = policy.rules.filter { $0.allows(.read, .key) }
            let isList = request.query.contains("recurse") || request.query.contains("keys")
            guard request.method == .get, isList, !request.query.contains("watch"), !rules.isEmpty else { return nil }
            self.policy = AccessPolicy(rules: rules)
            return
        }
        let isAboutNames =
            CatalogAPI.hasPath(of: request) || request.path.hasPrefix(bytes: "/v1/agent/")
            || request.path.hasPrefix(bytes: "/v1/session/")
        // Metrics tell of the whole cluster.
        guard policy.namesParts, isAboutNames, request.path != "/v1/agent/metrics" else { return nil }
        // Other rules may change while a call waits, which makes no difference to it.
        let rules = policy.rules.filter { $0.part != nil || $0.allows(.read, .catalog) || $0.allows(.read, .session) }
        self.policy = AccessPolicy(rules: rules)
    }

    var isAll: Bool { policy == nil }

    func allows(_ access: AccessPolicy.Access, _ part: AccessPolicy.Part, _ name: String) -> Bool {
        policy?.allows(access, part, named: name) ?? true
    }

    func canRead(key: ArraySlice<UInt8>) -> Bool {
        policy?.allows(.read, .key, key: String(decoding: key, as: UTF8.self), isSingle: true) ?? true
    }

    /// - Throws: `HTTPError` 403 in Consul's words.
    func check(_ access: AccessPolicy.Access, _ part: AccessPolicy.Part, _ name: String) throws(HTTPError) {
        guard !allows(access, part, name) else { return }
        let permission = "\(part.rawValue):\(access.rawValue)"
        throw HTTPError(
            .forbidden,
            "Permission denied: the token lacks permission '\(permission)' on \"\(name.prefix(200))\"")
    }

    /// For calls that no rule with a name can allow.
    ///
    /// - Throws: `HTTPError` 403.
    func checkAll() throws(HTTPError) {
        guard isAll else { throw HTTPError(.forbidden, "Permission denied: rules with names do not allow this call") }
    }

    // MARK: Instances and checks

    /// In Consul, an instance takes the right to read both its service and its node. A task needs a shared network, or a grant.
    func canRead(_ instance: CatalogInstance) -> Bool {
        guard let task else {
            return allows(.read, .service, instance.service.name) && allows(.read, .node, instance.node.name)
        }
        return allows(.read, .service, instance.service.name)
            || instance.service.networks?.address(on: task.networks) != nil
    }

    /// On a node's own list, a check of a service takes the right to this alone.
    func canReadOwner(of check: CatalogCheck) -> Bool {
        check.serviceID.isEmpty
            ? allows(.read, .node, check.node) : allows(.read, .service, check.serviceName)
    }

    func canRead(_ check: CatalogCheck, in catalog: Catalog) -> Bool {
        if task != nil { return catalog.instance(onNode: check.node, id: check.serviceID).map(canRead) ?? false }
        return allows(.read, .node, check.node)
            && (check.serviceID.isEmpty || allows(.read, .service, check.serviceName))
    }

    func canRead(service name: String, in catalog: Catalog) -> Bool {
        allows(.read, .service, name) || (task != nil && catalog.instances(of: name).contains(where: canRead))
    }

    /// An instance as a task sees it: with its address and port on a shared network, and without the labels of its node. Without a
    /// grant it also lacks the labels that configure Martlet, which may hold the password hashes of routes.
    fileprivate func view(of instance: CatalogInstance, by task: TaskCaller) -> CatalogInstance {
        var node = instance.node
        node.meta = [:]
        var service = instance.service
        if let shared = service.networks?.address(on: task.networks) {
            if shared.address != service.address { service.taggedAddresses = [:] }
            service.address = shared.address
            service.port = shared.port
        }
        if !allows(.read, .service, service.name) {
            service.meta = service.meta.filter { $0.key == StackLabel.name || !Label.isReserved($0.key) }
        }
        return CatalogInstance(
            node: node, service: service, checks: instance.checks, createIndex: instance.createIndex,
            modifyIndex: instance.modifyIndex)
    }
}

/// Leaves out of an answer what the caller may not read.
struct ReadableRecords {
    let rights: CatalogRights
    private var hasGaps = false

    init(for rights: CatalogRights) { self.rights = rights }

    /// Whether the answer has to say that something was left out.
    var showsGaps: Bool { hasGaps && rights.showsGaps }

    mutating func only<Record>(_ records: [Record], _ canRead: (CatalogRights, Record) -> Bool) -> [Record] {
        if rights.isAll { return records }
        let readable = records.filter { canRead(rights, $0) }
        if readable.count < records.count { hasGaps = true }
        return readable
    }

    mutating func only(_ instances: [CatalogInstance]) -> [CatalogInstance] {
        let readable = only(instances) { $0.canRead($1) }
        guard let task = rights.task else { return readable }
        return readable.map { rights.view(of: $0, by: task) }
    }

    mutating func only(_ checks: [CatalogCheck], in catalog: Catalog) -> [CatalogCheck] {
        only(checks) { $0.canRead($1, in: catalog) }
    }
}
