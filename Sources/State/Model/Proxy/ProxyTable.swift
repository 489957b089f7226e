public import Platform

/// Everything that a node's proxy serves. All proxies get the same.
public struct ProxyTable: Codable, Sendable, Equatable {
    /// The revision of the managers' state at which it changed last.
    public var revision: UInt64 = 0
    public var listeners = ProxySettings().listeners
    /// The routes, by ID. A node without routes runs no proxy.
    public var routes: [String: ProxyRoute] = [:]
    /// Chain and key in PEM, by the text of a `RouteHost`.
    public var certificates: [String: Base64Bytes] = [:]
    /// The answers to ACME challenges, by token.
    public var challenges: [String: String] = [:]
    /// Those who are logged in, by `RouteVisitor.key`; nil if there is nobody.
    public var visitors: [String: RouteVisitor]?
    /// The site of the node that serves the table. The node sets it.
    public var site: String?

    public init() {}

    /// The table without these tasks, in all routes that have others.
    public func avoiding(_ taskIDs: Set<String>) -> ProxyTable {
        guard !taskIDs.isEmpty else { return self }
        var table = self
        for (id, route) in routes {
            let others = route.targets.filter { !taskIDs.contains($0.taskID) }
            if !others.isEmpty, others.count < route.targets.count { table.routes[id]?.targets = others }
        }
        return table
    }
}

/// The proxy's ports, and the peers that it trusts. See `ProxySettings`.
public struct ProxyListeners: Codable, Sendable, Equatable {
    public var httpPort: UInt16
    public var httpsPort: UInt16
    public var trustedRanges: [String]
    public var proxyProtocolRanges: [String]
    /// The secret that marks a request as a probe of the cluster, which is not logged. Only a proxy's table has it.
    public var probeKey: String?

    public var ports: [UInt16] { [httpPort, httpsPort] }

    /// `https://shop.example.com`, with the port if it is not the usual one.
    public func origin(of host: String, isSecure: Bool) -> String {
        let (port, usual) = isSecure ? (httpsPort, 443) : (httpPort, 80)
        return "\(isSecure ? "https" : "http")://\(host)\(port == usual ? "" : ":\(port)")"
    }
}

/// A route with the tasks that get its requests.
public struct ProxyRoute: Codable, Sendable, Equatable {
    /// A task that is ready.
    public struct Target: Codable, Sendable, Equatable {
        public var taskID: String
        /// The number of its slot, or its node's ID in a global service.
        public var slot: String
        public var address: IPv4Address
        public var port: UInt16
        /// Whether it runs a version that is not promoted yet, beside tasks of the former one.
        public var isCanary: Bool
        /// The site of its node. See `Node.site`.
        public var site: String?

        public init(taskID: String, slot: String, address: IPv4Address, port: UInt16, isCanary: Bool = false) {
            self.taskID = taskID
            self.slot = slot
            self.address = address
            self.port = port
            self.isCanary = isCanary
        }
    }

    /// The state of a route whose stack sleeps when it is idle.
    public enum Sleep: String, Codable, Sendable {
        /// Proxies report its use.
        case awake
        /// Proxies also hold its requests.
        case asleep
    }

    public var route: WebRoute
    public var serviceID: String
    public var serviceName: String
    /// The `LogOwner.labels` of the service; nil if it has none.
    public var labels: [String: String]?
    /// Sorted by task ID.
    public var targets: [Target] = []
    /// True if there is no target and one is on its way. Requests then wait for it.
    public var expectsTask = false
    /// True while an update depends on the share of errors. Proxies then report more often.
    public var isWatched = false
    /// Nil if its stack never sleeps.
    public var sleep: Sleep?

    public init(_ route: WebRoute, serviceID: String, serviceName: String) {
        self.route = route
        self.serviceID = serviceID
        self.serviceName = serviceName
    }
}
