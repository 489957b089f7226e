/// Where the proxy reaches a task of a service with routes.
public struct TaskRouting: Codable, Sendable, Equatable {
    /// Stands in `ports` for the only port that the image exposes.
    public static let exposedPort: UInt16 = 0

    public var networkID: String
    /// The port of each route, by route ID. A task keeps its ports when an update gives the service's next version other ports.
    public var ports: [String: UInt16]

    public init(networkID: String, ports: [String: UInt16]) {
        self.networkID = networkID
        self.ports = ports
    }

    enum CodingKeys: String, CodingKey {
        case networkID = "NetworkID"
        case ports = "Ports"
    }
}

extension TaskStatus {
    /// The number of a port of `TaskRouting`; nil if it is left to an image that does not expose exactly one.
    public func resolve(port: UInt16) -> UInt16? {
        guard port == TaskRouting.exposedPort else { return port }
        return containerStatus?.exposedPorts?.count == 1 ? containerStatus?.exposedPorts?.first : nil
    }
}
