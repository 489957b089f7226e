import HTTP
import Platform

/// `PUT /v1/catalog/register`: a node, with one of its services and with checks where the client wants that.
struct CatalogRegistration {
    enum Limits {
        static let bodyBytes = 1 << 20
        static let checks = 1_000
    }

    /// As clients send it. What Consul does not know either is ignored.
    private struct Body: Decodable {
        var datacenter: String?
        var id: String?
        var node: String?
        var address: String?
        var taggedAddresses: [String: String]?
        var nodeMeta: [String: String]?
        var service: Service?
        var check: Check?
        var checks: [Check]?
        var skipNodeUpdate: Bool?

        enum CodingKeys: String, CodingKey {
            case datacenter = "Datacenter"
            case id = "ID"
            case node = "Node"
            case address = "Address"
            case taggedAddresses = "TaggedAddresses"
            case nodeMeta = "NodeMeta"
            case service = "Service"
            case check = "Check"
            case checks = "Checks"
            case skipNodeUpdate = "SkipNodeUpdate"
        }
    }

    struct Service: Decodable {
        var kind: String?
        var id: String?
        var name: String?
        var tags: [String]?
        var address: String?
        var port: Int?
        var meta: [String: String]?
        var taggedAddresses: [String: Address]?
        var weights: Weights?
        var enableTagOverride: Bool?
        /// Only transactions heed it.
        var modifyIndex: UInt64?

        struct Address: Decodable {
            var address: String?
            var port: Int?

            enum CodingKeys: String, CodingKey {
                case address = "Address"
                case port = "Port"
            }
        }

        struct Weights: Decodable {
            var passing: Int?
            var warning: Int?

            enum CodingKeys: String, CodingKey {
                case passing = "Passing"
                case warning = "Warning"
            }
        }

        enum CodingKeys: String, CodingKey {
            case kind = "Kind"
            case id = "ID"
            case name = "Service"
            case tags = "Tags"
            case address = "Address"
            case port = "Port"
            case meta = "Meta"
            case taggedAddresses = "TaggedAddresses"
            case weights = "Weights"
            case enableTagOverride = "EnableTagOverride"
            case modifyIndex = "ModifyIndex"
        }
    }

    struct Check: Decodable {
        var node: String?
        var id: String?
        var name: String?
        var status: String?
        var notes: String?
        var output: String?
        var serviceID: String?
        var type: String?
        /// Only transactions heed it.
        var modifyIndex: UInt64?

        enum CodingKeys: String, CodingKey {
            case node = "Node"
            case id = "CheckID"
            case name = "Name"
            case status = "Status"
            case notes = "Notes"
            case output = "Output"
            case serviceID = "ServiceID"
            case type = "Type"
            case modifyIndex = "ModifyIndex"
        }
    }

    /// In the order in which they must be made.
    private(set) var changes: [CatalogChange] = []

    /// - Parameters:
    ///   - catalog: says what is there already.
    ///   - datacenter: the only one.
    /// - Throws: `HTTPError` that says what is wrong.
    init(parsing bytes: [UInt8], _ catalog: Catalog, _ datacenter: String) throws(HTTPError) {
        let body = try RequestJSON.peek(Body.self, into: bytes)
        try DiscoveryAPI.checkDatacenter(body.datacenter, datacenter)
        // Transactions check services and checks too, and have a status of their own.
        do { try add(body, catalog) } catch { throw HTTPError.refusal(error.message) }
    }

    private mutating func add(_ body: Body, _ catalog: Catalog) throws(HTTPError) {
        guard let name = body.node, !name.isEmpty else { throw HTTPError(.badRequest, "Must provide node") }
        if body.skipNodeUpdate != true || catalog.node(named: name) == nil {
            guard let address = body.address, !address.isEmpty else {
                throw HTTPError(.badRequest, "Must provide address if SkipNodeUpdate is not set")
            }
            let node = CatalogNode(
                id: body.id ?? "", name: name, address: address, taggedAddresses: body.taggedAddresses ?? [:],
                meta: body.nodeMeta ?? [:])
            changes.append(.put(.node(node)))
        }
        let service = try body.service.map { service throws(HTTPError) in try Self.service(service, on: name) }
        if let service { changes.append(.put(.service(service))) }
        let checks = (body.checks ?? []) + (body.check.map { [$0] } ?? [])
        guard checks.count <= Limits.checks else { throw HTTPError(.badRequest, "too many checks") }
        for check in checks {
            let check = try Self.check(check, on: name)
            guard
                check.serviceID.isEmpty || check.serviceID == service?.id
                    || catalog.instance(onNode: name, id: check.serviceID) != nil
            else {
                throw HTTPError(.badRequest, "Unknown service ID '\(check.serviceID)' for check ID '\(check.id)'")
            }
            changes.append(.put(.check(check)))
        }
        for index in changes.indices { changes[index] = try CatalogLimits.checked(changes[index]) }
    }

    static func service(_ body: Service, on node: String) throws(HTTPError) -> CatalogService {
        if let kind = body.kind, !kind.isEmpty {
            throw HTTPError(
                .badRequest, "services of the kind '\(kind.prefix(80))' are not supported: there is no service mesh")
        }
        guard let name = body.name, !name.isEmpty else {
            throw HTTPError(.badRequest, "Must provide service name (Service.Service)")
        }
        var service = CatalogService(node: node, id: body.id ?? "", name: name)
        if service.id.isEmpty { service.id = name }
        service.tags = body.tags ?? []
        service.address = body.address ?? ""
        guard service.address != "0.0.0.0", service.address != "::" else {
            throw HTTPError(.badRequest, "Invalid service address")
        }
        service.port = body.port ?? 0
        service.meta = body.meta ?? [:]
        service.taggedAddresses = (body.taggedAddresses ?? [:]).mapValues { address in
            ServiceAddress(address: address.address ?? "", port: address.port ?? 0)
        }
        // Go's client sends two zeros where none are set.
        let weights = body.weights.flatMap { $0.passing == 0 && $0.warning == 0 ? nil : $0 }
        service.weights = .init(passing: weights?.passing ?? 1, warning: weights?.warning ?? 1)
        guard (1...65_535).contains(service.weights.passing), (0...65_535).contains(service.weights.warning) else {
            throw HTTPError(.badRequest, "Weights must be from 1, for Warning from 0, to 65535")
        }
        service.enableTagOverride = body.enableTagOverride ?? false
        return service
    }

    static func check(_ body: Check, on node: String) throws(HTTPError) -> CatalogCheck {
        let name = body.name ?? ""
        let id = body.id.flatMap { $0.isEmpty ? nil : $0 } ?? name
        guard !id.isEmpty else { throw HTTPError(.badRequest, "a check needs a CheckID or a Name") }
        if let owner = body.node, !owner.isEmpty, CatalogName(owner) != CatalogName(node) {
            throw HTTPError(
                .badRequest, "Node '\(owner)' for check '\(id)' doesn't match register request node '\(node)'")
        }
        let status = body.status ?? ""
        guard let status = status.isEmpty ? .critical : CatalogCheck.Status(rawValue: status) else {
            throw HTTPError(.badRequest, "Invalid check status '\(status)': it must be passing, warning or critical")
        }
        return CatalogCheck(
            node: node, id: id, name: name, status: status, notes: body.notes ?? "", output: body.output ?? "",
            serviceID: body.serviceID ?? "", type: body.type ?? "")
    }
}

/// `PUT /v1/catalog/deregister`: a check, a service with its checks, or a node with all that is on it.
struct CatalogDeregistration: Decodable {
    private var datacenter: String?
    private var node: String?
    private var serviceID: String?
    private var checkID: String?

    private enum CodingKeys: String, CodingKey {
        case datacenter = "Datacenter"
        case node = "Node"
        case serviceID = "ServiceID"
        case checkID = "CheckID"
    }

    /// - Parameter datacenter: the only one.
    /// - Throws: `HTTPError` that says what is wrong.
    static func change(parsing bytes: [UInt8], _ datacenter: String) throws(HTTPError) -> CatalogChange {
        let body = try RequestJSON.peek(CatalogDeregistration.self, into: bytes)
        try DiscoveryAPI.checkDatacenter(body.datacenter, datacenter)
        guard let node = body.node, !node.isEmpty else { throw HTTPError.refusal("Must provide node") }
        if let service = body.serviceID, !service.isEmpty { return .removeService(node: node, id: service) }
        if let check = body.checkID, !check.isEmpty { return .removeCheck(node: node, id: check) }
        return .removeNode(node)
    }
}
