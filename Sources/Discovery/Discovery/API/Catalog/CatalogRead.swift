import HTTP
import Platform

/// A query of the catalog with its choice and order. Equal ones have equal answers from the same catalog.
struct CatalogRead: Hashable, Sendable {
    enum Subject: Hashable, Sendable {
        case datacenters
        case nodes
        case services
        /// `/v1/catalog/service/:name`
        case serviceNodes(String)
        /// `/v1/catalog/node/:node`: its services by their IDs.
        case node(String)
        /// `/v1/catalog/node-services/:node`: its services in a list.
        case nodeServices(String)
        /// `/v1/health/service/:name`
        case health(String)
        /// `/v1/health/targets` and `/v1/health/targets/:name`: what Prometheus' `http_sd` reads.
        case targets(String?)
        case nodeChecks(String)
        case serviceChecks(String)
        /// `/v1/health/state/:state`; nil for `any`.
        case checks(CatalogCheck.Status?)
        /// Service mesh, which does not exist here.
        case nothing
    }

    private(set) var subject: Subject
    /// Instances must have all of them, in whatever case.
    private(set) var tags: [String] = []
    private(set) var nodeMeta: [String: String] = [:]
    private(set) var isPassingOnly = false
    /// The name of the node whose entries come first.
    private(set) var near: String?
    private(set) var filter: FilterExpression?
    /// Of the client, where it may read only a part.
    var rights = CatalogRights.all

    /// - Parameters:
    ///   - path: the encoded path of the request.
    ///   - node: the name of the node that was asked, which the query calls `_agent`.
    /// - Throws: `HTTPError` 400, or 404 where the path is not known.
    init(_ path: String, _ query: HTTPQuery, node: String) throws(HTTPError) {
        subject = try Self.subject(path)
        tags = query.values(of: "tag").filter { !$0.isEmpty }
        for pair in query.values(of: "node-meta") {
            let (key, value) = pair.cut(byte: ":")
            nodeMeta[String(key)] = value.map(String.init) ?? ""
        }
        if subject.isOfInstancesWithHealth { isPassingOnly = try QueryFlag.isSet("passing", in: query) }
        near = query["near"].flatMap { $0.isEmpty ? nil : $0 == "_agent" || $0 == "_ip" ? node : $0 }
        if let text = query["filter"], !text.isEmpty, let sample {
            let filter = try FilterParser.parse(text)
            try filter.check(against: sample)
            self.filter = filter
        }
    }

    /// The same with the name of the node where the client has given its ID.
    func named(in catalog: Catalog) -> CatalogRead {
        var read = self
        switch subject {
        case .node(let node): read.subject = .node(catalog.nodeName(node) ?? node)
        case .nodeServices(let node): read.subject = .nodeServices(catalog.nodeName(node) ?? node)
        case .nodeChecks(let node): read.subject = .nodeChecks(catalog.nodeName(node) ?? node)
        default: break
        }
        return read
    }

    private static func subject(_ path: String) throws(HTTPError) -> Subject {
        switch path {
        case "/v1/catalog/datacenters": return .datacenters
        case "/v1/catalog/nodes": return .nodes
        case "/v1/catalog/services": return .services
        case "/v1/health/targets": return .targets(nil)
        default: break
        }
        for (prefix, what, subject) in named {
            guard let rest = path.after(bytes: prefix) else { continue }
            let name = try PercentCoding.decode(String(rest))
            guard !name.isEmpty else { throw HTTPError(.badRequest, "Missing \(what)") }
            guard let subject = subject(name) else {
                throw HTTPError(
                    .badRequest,
                    "Invalid check state '\(name.prefix(80))': it must be any, passing, warning or critical")
            }
            return subject
        }
        throw HTTPError.unknownPath
    }

    private static let named: [(String, String, @Sendable (String) -> Subject?)] = [
        ("/v1/catalog/service/", "service name", { .serviceNodes($0) }),
        ("/v1/catalog/connect/", "service name", { _ in .nothing }),
        ("/v1/catalog/gateway-services/", "gateway name", { _ in .nothing }),
        ("/v1/catalog/node/", "node name", { .node($0) }),
        ("/v1/catalog/node-services/", "node name", { .nodeServices($0) }),
        ("/v1/health/service/", "service name", { .health($0) }),
        ("/v1/health/targets/", "service name", { .targets($0) }),
        ("/v1/health/connect/", "service name", { _ in .nothing }),
        ("/v1/health/ingress/", "service name", { _ in .nothing }),
        ("/v1/health/node/", "node name", { .nodeChecks($0) }),
        ("/v1/health/checks/", "service name", { .serviceChecks($0) }),
        ("/v1/health/state/", "check state", { checks(in: $0) }),
    ]

    private static func checks(in state: String) -> Subject? {
        switch state {
        case "any": .checks(nil)
        // Consul's documentation had it, and no check ever has it.
        case "unknown": .nothing
        default: CatalogCheck.Status(rawValue: state).map { Subject.checks($0) }
        }
    }

    /// The part of the catalog that the answer depends on.
    var topic: CatalogTopic {
        switch subject {
        case .nodes: .nodes
        // The tags are those of instances on nodes with certain metadata, or on a task's networks.
        case .services: nodeMeta.isEmpty && filter == nil && rights.task == nil ? .services : .all
        case .targets(nil): .all
        case .serviceNodes(let name), .health(let name), .serviceChecks(let name), .targets(let name?): .service(name)
        case .node(let name), .nodeServices(let name), .nodeChecks(let name): .node(name)
        case .checks: .checks
        // Nothing has that name.
        case .datacenters, .nothing: .service("")
        }
    }

    /// An element of the answer, to check filters against; nil if there is nothing to filter.
    private var sample: (any FilterRecord)? {
        let address = ServiceAddress(address: "", port: 0)
        let service = CatalogService(node: "", id: "", name: "", taggedAddresses: ["": address])
        let check = CatalogCheck(node: "", id: "", name: "", status: .passing)
        let instance = CatalogInstance(node: CatalogNode(name: "", address: ""), service: service, checks: [check])
        return switch subject {
        case .nodes: NodeFields(node: instance.node, datacenter: "")
        case .services, .serviceNodes: ServiceNodeFields(instance: instance, datacenter: "")
        case .node, .nodeServices: ServiceFields(service: service)
        case .health, .targets: HealthFields(instance: instance, datacenter: "")
        case .nodeChecks, .serviceChecks, .checks: check
        case .datacenters, .nothing: nil
        }
    }
}

extension CatalogRead.Subject {
    /// Whether only healthy instances may be asked for.
    fileprivate var isOfInstancesWithHealth: Bool {
        switch self {
        case .health, .targets: true
        default: false
        }
    }
}
