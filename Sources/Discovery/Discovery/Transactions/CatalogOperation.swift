import HTTP
import Platform

/// One operation of a transaction on what is registered in the catalog.
struct CatalogOperation: Sendable {
    enum Verb: String, CaseIterable, Sendable {
        case get, set, cas, delete
        case deleteCAS = "delete-cas"

        var isRead: Bool { self == .get }
        var isRemoval: Bool { self == .delete || self == .deleteCAS }
        /// Whether it depends on the index that the client knows.
        var isConditional: Bool { self == .cas || self == .deleteCAS }
    }

    /// Where it stands in the request.
    let place: Int
    let verb: Verb
    /// For `get` and removals only its names count.
    let record: CatalogRecord
    /// Index of the last change, as the client knows it; 0 if the entry must not exist.
    let index: UInt64

    // MARK: As clients send it

    struct NodeItem: Decodable {
        struct Body: Decodable {
            var id: String?
            var name: String?
            var address: String?
            var taggedAddresses: [String: String]?
            var meta: [String: String]?
            var modifyIndex: UInt64?

            enum CodingKeys: String, CodingKey {
                case id = "ID"
                case name = "Node"
                case address = "Address"
                case taggedAddresses = "TaggedAddresses"
                case meta = "Meta"
                case modifyIndex = "ModifyIndex"
            }
        }

        var verb: String?
        var node: Body?

        enum CodingKeys: String, CodingKey {
            case verb = "Verb"
            case node = "Node"
        }
    }

    struct ServiceItem: Decodable {
        var verb: String?
        var node: String?
        var service: CatalogRegistration.Service?

        enum CodingKeys: String, CodingKey {
            case verb = "Verb"
            case node = "Node"
            case service = "Service"
        }
    }

    struct CheckItem: Decodable {
        var verb: String?
        var check: CatalogRegistration.Check?

        enum CodingKeys: String, CodingKey {
            case verb = "Verb"
            case check = "Check"
        }
    }

    init(_ item: NodeItem, at place: Int) throws(HTTPError) {
        verb = try Self.verb(item.verb, of: "Node")
        let body = item.node
        let name = try Self.name(body?.name, "node name (Node.Node.Node)")
        record = .node(
            CatalogNode(
                id: body?.id ?? "", name: name, address: body?.address ?? "",
                taggedAddresses: body?.taggedAddresses ?? [:], meta: body?.meta ?? [:]))
        if !verb.isRead, !verb.isRemoval { _ = try Self.name(body?.address, "address of the node") }
        (self.place, index) = (place, body?.modifyIndex ?? 0)
    }

    init(_ item: ServiceItem, at place: Int) throws(HTTPError) {
        verb = try Self.verb(item.verb, of: "Service")
        let node = try Self.name(item.node, "node name (Service.Node)")
        guard let body = item.service else { throw HTTPError(.badRequest, "the Service is missing") }
        if verb.isRead || verb.isRemoval {
            let id = try Self.name(body.id ?? body.name, "service ID (Service.Service.ID)")
            record = .service(CatalogService(node: node, id: id, name: body.name ?? ""))
        } else {
            record = .service(try CatalogRegistration.service(body, on: node))
        }
        (self.place, index) = (place, body.modifyIndex ?? 0)
    }

    init(_ item: CheckItem, at place: Int) throws(HTTPError) {
        verb = try Self.verb(item.verb, of: "Check")
        guard let body = item.check else { throw HTTPError(.badRequest, "the Check is missing") }
        let node = try Self.name(body.node, "node name (Check.Check.Node)")
        record = .check(try CatalogRegistration.check(body, on: node))
        (self.place, index) = (place, body.modifyIndex ?? 0)
    }

    private static func verb(_ text: String?, of kind: String) throws(HTTPError) -> Verb {
        guard let verb = Verb(rawValue: text ?? "") else {
            let verbs = Verb.allCases.map(\.rawValue).joined(separator: ", ")
            throw HTTPError(.badRequest, "unknown \(kind) verb '\((text ?? "").prefix(80))'. Verbs are \(verbs)")
        }
        return verb
    }

    private static func name(_ text: String?, _ what: String) throws(HTTPError) -> String {
        guard let text, !text.isEmpty else { throw HTTPError(.badRequest, "the \(what) is missing") }
        return text
    }
}
