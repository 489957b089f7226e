import Platform

/// The service that kept lines are from, as it was when they were written.
public struct LogOwner: Codable, Sendable, Hashable {
    private enum Limits {
        static let labels = 64
        static let labelBytes = 256
    }

    /// Empty for requests that matched no route.
    public var serviceID: String
    public var service: String
    /// The labels that decide who may read the lines.
    public var labels: [String: String]
    /// Whether the lines are requests to its routes, and not the output of its tasks.
    public var isOfRoutes: Bool

    public init(serviceID: String, service: String, labels: [String: String], isOfRoutes: Bool = false) {
        self.serviceID = serviceID
        self.service = service
        self.labels = labels
        self.isOfRoutes = isOfRoutes
    }

    /// The owner of what a task writes now.
    public init(_ task: ClusterTask) {
        self.init(
            serviceID: task.serviceID, service: task.serviceName,
            labels: task.serviceLabels ?? Self.labels(of: task.labels))
    }

    public var stack: String? { labels[StackLabel.name] }

    /// The labels of a service that are kept with its lines. Those of Traefik may hold passwords, and the image changes with each release.
    /// A policy that names a label which is left out admits nobody.
    public static func labels(of all: [String: String]?) -> [String: String] {
        let short = (all ?? [:]).filter { key, value in
            key.utf8.count + value.utf8.count <= Limits.labelBytes && !key.hasPrefix(bytes: "traefik.")
                && key != "com.docker.stack.image"
        }
        guard short.count > Limits.labels else { return short }
        let keys = Set(short.keys.sorted().prefix(Limits.labels) + [StackLabel.name])
        return short.filter { keys.contains($0.key) }
    }

    enum CodingKeys: String, CodingKey {
        case serviceID = "ServiceID"
        case service = "Service"
        case labels = "Labels"
        case isOfRoutes = "IsOfRoutes"
    }
}
