import Platform

extension ProxyRoute {
    /// Stands for the service in the route of the dashboard. No service has such an ID.
    public static let dashboardID = "dashboard"
    /// The port on the loopback address of a proxy's namespace at which its daemon takes the dashboard's visitors.
    public static let dashboardPort: UInt16 = 9470

    /// The route of the dashboard; nil if it has no host name.
    public init?(ofDashboard settings: ProxySettings) {
        guard let host = settings.dashboardHost.flatMap({ RouteHost($0) }) else { return nil }
        var route = WebRoute(host: host, port: Self.dashboardPort)
        route.options.allowedRanges = settings.dashboardRanges ?? []
        self.init(route, serviceID: Self.dashboardID, serviceName: Self.dashboardID)
        targets = [Target(taskID: Self.dashboardID, slot: "1", address: .loopback, port: Self.dashboardPort)]
    }

    public var isDashboard: Bool { serviceID == Self.dashboardID }
}
