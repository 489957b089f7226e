import Platform

extension ProxyRoute {
    /// Stands for the service in the route of the dashboard. No service has such an ID.
    public static let dashboardID = "dashboard"
    /// The port on the loopback address of a proxy's namespace at which its daemon takes the dashboard's visitors.
    public static let dashboardPort: UInt16 = 9470

    /// The path below which the dashboard's host takes webhooks, from any address.
    public static let webhookPath = "/hooks"
    /// The header that the proxy sets for that route. Its requests must reach nothing else, whatever their path is.
    public static let webhookField = "X-Martlet-Webhook"

    /// The path below which the dashboard's host serves `IdentityDocuments`, to any address.
    public static let identityPath = "/identity"
    /// The header that the proxy sets for that route. Its requests must reach nothing else either.
    public static let identityField = "X-Martlet-Identity"

    /// The path below which the managers log visitors in and out, on each host that has a route with a login.
    public static let loginPath = "/.martlet"
    /// The header that the proxy sets for that route. Its requests must reach nothing else either.
    public static let loginField = "X-Martlet-Login"
    /// The cookie of a visitor who is logged in.
    public static let loginCookie = "__Host-martlet"

    /// The route of the dashboard; nil if it has no host name.
    public init?(ofDashboard settings: ProxySettings) {
        guard let host = settings.dashboardHost.flatMap({ RouteHost($0) }) else { return nil }
        var route = WebRoute(host: host, port: Self.dashboardPort)
        route.options.allowedRanges = settings.dashboardRanges ?? []
        self.init(toManagers: route)
    }

    /// The route for the logins of a host.
    public init(forLoginsOn host: RouteHost) {
        var route = WebRoute(host: host, path: Self.loginPath, port: Self.dashboardPort)
        route.options.requestHeaders = [.init(Self.loginField, "1")]
        self.init(toManagers: route)
    }

    private init(toManagers route: WebRoute) {
        self.init(route, serviceID: Self.dashboardID, serviceName: Self.dashboardID)
        targets = [Target(taskID: Self.dashboardID, slot: "1", address: .loopback, port: Self.dashboardPort)]
    }

    /// The route for webhooks beside that of the dashboard.
    public var forWebhooks: ProxyRoute { opening(Self.webhookPath, markedBy: Self.webhookField) }

    /// The route for `IdentityDocuments` beside that of the dashboard.
    public var forIdentity: ProxyRoute { opening(Self.identityPath, markedBy: Self.identityField) }

    private func opening(_ path: String, markedBy field: String) -> ProxyRoute {
        var entry = self
        entry.route = WebRoute(host: route.host, path: path, port: Self.dashboardPort)
        entry.route.options.requestHeaders = [.init(field, "1")]
        return entry
    }

    /// Whether its requests go to the managers.
    public var isDashboard: Bool { serviceID == Self.dashboardID }

    /// Whether the leader has added it for the logins of other routes. Lists of routes leave it out.
    public var isAuxiliary: Bool {
        isDashboard && route.path == Self.loginPath || route.host.isHidden && route.tcpPort == nil
    }
}
