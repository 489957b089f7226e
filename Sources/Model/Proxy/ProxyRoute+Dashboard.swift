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

    /// The route of the dashboard; nil if it has no host name.
    public init?(ofDashboard settings: ProxySettings) {
        guard let host = settings.dashboardHost.flatMap({ RouteHost($0) }) else { return nil }
        var route = WebRoute(host: host, port: Self.dashboardPort)
        route.options.allowedRanges = settings.dashboardRanges ?? []
        self.init(route, serviceID: Self.dashboardID, serviceName: Self.dashboardID)
        targets = [Target(taskID: Self.dashboardID, slot: "1", address: .loopback, port: Self.dashboardPort)]
    }

    /// The route for webhooks beside that of the dashboard.
    public var forWebhooks: ProxyRoute {
        var entry = self
        entry.route = WebRoute(host: route.host, path: Self.webhookPath, port: Self.dashboardPort)
        entry.route.options.requestHeaders = [.init(Self.webhookField, "1")]
        return entry
    }

    public var isDashboard: Bool { serviceID == Self.dashboardID }
}
