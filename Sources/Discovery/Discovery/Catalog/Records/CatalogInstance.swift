/// A service's instance with what decides whether it is used: cheap to copy.
public struct CatalogInstance: Sendable, Equatable {
    let record: InstanceRecord

    init(_ record: InstanceRecord) { self.record = record }

    /// An instance that is in no catalog.
    public init(
        node: CatalogNode, service: CatalogService, checks: [CatalogCheck] = [], createIndex: UInt64 = 1,
        modifyIndex: UInt64 = 1
    ) {
        let nodeRecord = NodeRecord(
            node, checks: checks.filter(\.serviceID.isEmpty), createIndex: createIndex, modifyIndex: modifyIndex)
        record = InstanceRecord(
            service, on: nodeRecord, checks: checks.filter { !$0.serviceID.isEmpty }, createIndex: createIndex,
            modifyIndex: modifyIndex)
    }

    public var node: CatalogNode { record.node.node }
    public var service: CatalogService { record.service }
    /// The node's, then its own.
    public var checks: [CatalogCheck] { record.node.checks + record.checks }
    /// The worst of these; passing where there are none.
    public var status: CatalogCheck.Status { record.status }
    /// Where it is reached.
    public var address: String { service.address.isEmpty ? node.address : service.address }
    /// The revision that brought it, as far as this node knows.
    public var createIndex: UInt64 { record.createIndex }
    public var modifyIndex: UInt64 { record.modifyIndex }

    public static func == (left: CatalogInstance, right: CatalogInstance) -> Bool {
        left.record === right.record
            || (left.node == right.node && left.service == right.service && left.checks == right.checks)
    }
}

/// A node as a catalog holds it. Never changed: another takes its place.
final class NodeRecord: Sendable {
    let key: CatalogName
    let node: CatalogNode
    /// Checks of the node itself, in the order of their IDs.
    let checks: [CatalogCheck]
    let status: CatalogCheck.Status
    let createIndex: UInt64
    let modifyIndex: UInt64

    init(_ node: CatalogNode, checks: [CatalogCheck], createIndex: UInt64, modifyIndex: UInt64) {
        key = CatalogName(node.name)
        self.node = node
        self.checks = checks
        status = checks.map(\.status).max() ?? .passing
        self.createIndex = createIndex
        self.modifyIndex = modifyIndex
    }
}

/// An instance as a catalog holds it. Never changed: another takes its place.
final class InstanceRecord: Sendable {
    private enum Checks: Equatable {
        /// One with the usual ID, without notes and type. Every task has such a check, and there may be 100,000.
        case usual(name: String, CatalogCheck.Status, output: String)
        case others([CatalogCheck])
    }

    let node: NodeRecord
    let name: CatalogName
    let service: CatalogService
    let createIndex: UInt64
    let modifyIndex: UInt64
    private let kept: Checks
    /// The worst of its node's and its own.
    let status: CatalogCheck.Status

    init(
        _ service: CatalogService, on node: NodeRecord, checks: [CatalogCheck], createIndex: UInt64,
        modifyIndex: UInt64
    ) {
        self.node = node
        name = CatalogName(service.name)
        self.service = service
        kept = Self.keep(checks, of: service)
        status = checks.reduce(node.status) { max($0, $1.status) }
        self.createIndex = createIndex
        self.modifyIndex = modifyIndex
    }

    /// The same on what its node is by now.
    init(_ record: InstanceRecord, movedTo node: NodeRecord) {
        self.node = node
        (name, service, kept) = (record.name, record.service, record.kept)
        status = record.checks.reduce(node.status) { max($0, $1.status) }
        (createIndex, modifyIndex) = (record.createIndex, record.modifyIndex)
    }

    var id: CatalogName { CatalogName(exactly: service.id) }

    /// Its own, in the order of their IDs, with its name and tags.
    var checks: [CatalogCheck] {
        switch kept {
        case .others(let checks): checks
        case .usual(let name, let status, let output):
            [
                CatalogCheck(
                    node: service.node, id: CatalogCheck.usualPrefix + service.id, name: name, status: status,
                    output: output, serviceID: service.id, serviceName: service.name, serviceTags: service.tags)
            ]
        }
    }

    var hasChecks: Bool { if case .others(let checks) = kept { !checks.isEmpty } else { true } }

    /// Whether it has exactly one check, with the ID of the given one, which is about this instance.
    func hasOnlyCheck(like check: CatalogCheck) -> Bool {
        guard case .others(let checks) = kept else { return check.hasUsualID }
        return checks.count == 1 && CatalogName(exactly: checks[0].id) == CatalogName(exactly: check.id)
    }

    /// Whether another version of the instance has equal `checks`. It does not build the usual ones.
    func hasSameChecks(as other: InstanceRecord) -> Bool {
        guard case .usual = kept, case .usual = other.kept else { return checks == other.checks }
        return kept == other.kept && service.node == other.service.node && service.name == other.service.name
            && service.tags == other.service.tags
    }

    private static func keep(_ checks: [CatalogCheck], of service: CatalogService) -> Checks {
        if checks.count == 1, let check = checks.first, check.notes.isEmpty, check.type.isEmpty, check.hasUsualID,
            CatalogName(exactly: check.serviceID) == CatalogName(exactly: service.id),
            CatalogName(exactly: check.node) == CatalogName(exactly: service.node)
        {
            return .usual(name: check.name, check.status, output: check.output)
        }
        return .others(
            checks.map { check in
                var check = check
                // The same texts, in memory once.
                if check.node == service.node { check.node = service.node }
                check.serviceID = service.id
                check.serviceName = service.name
                check.serviceTags = service.tags
                return check
            })
    }
}

extension CatalogService {
    /// The same, with the other's memory for what is alike: a service may have 100,000 instances.
    func sharing(with other: CatalogService) -> CatalogService {
        var service = self
        if service.tags == other.tags { service.tags = other.tags }
        if service.meta == other.meta { service.meta = other.meta }
        return service
    }
}
