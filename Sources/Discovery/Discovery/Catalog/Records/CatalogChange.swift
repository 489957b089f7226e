/// An entry of the catalog.
public indirect enum CatalogRecord: Codable, Sendable, Hashable {
    case node(CatalogNode)
    case service(CatalogService)
    case check(CatalogCheck)

    /// The name of the node that it is, or is on.
    public var node: String {
        switch self {
        case .node(let node): node.name
        case .service(let service): service.node
        case .check(let check): check.node
        }
    }
}

/// One step from one catalog to the next. What changes nothing is none.
public enum CatalogChange: Codable, Sendable, Hashable {
    /// New, or in the place of the one of the same name or ID. A service needs its node; a check needs what it is about.
    case put(CatalogRecord)
    /// With all that is on it.
    case removeNode(String)
    /// With its checks.
    case removeService(node: String, id: String)
    case removeCheck(node: String, id: String)

    /// The name of the node that it concerns.
    public var node: String {
        switch self {
        case .put(let record): record.node
        case .removeNode(let name): name
        case .removeService(let node, _), .removeCheck(let node, _): node
        }
    }
}

/// A part of the catalog that clients read and wait for.
public enum CatalogTopic: Hashable, Sendable {
    /// Anything at all.
    case all
    /// Which nodes there are, and what is known of them but for their services and checks.
    case nodes
    /// Which services there are, and their tags.
    case services
    /// One service's instances with their nodes and checks.
    case service(String)
    /// One node with its services and checks.
    case node(String)
    /// All checks.
    case checks
    /// The prepared queries.
    case queries

    /// Equal for names that differ in case alone.
    var folded: CatalogTopic {
        switch self {
        case .service(let name): .service(CatalogName(name).text)
        case .node(let name): .node(CatalogName(name).text)
        case .all, .nodes, .services, .checks, .queries: self
        }
    }
}
