public import Platform

/// Where the proxy reaches a task of a service with routes.
public struct TaskRouting: Codable, Sendable, Equatable {
    /// Stands in `ports` for the only port that the image exposes.
    public static let exposedPort: UInt16 = 0

    /// A request as the proxy would send it for a route.
    public struct Check: Codable, Sendable, Equatable {
        /// The port, as `ports` has it.
        public var port: UInt16
        public var host: String
        public var path: String
        public var upstream: RouteOptions.Upstream
        /// Whether visitors come by HTTPS. Many programs would otherwise answer with a redirect.
        public var isSecure: Bool

        public init(port: UInt16, host: String, path: String, upstream: RouteOptions.Upstream, isSecure: Bool) {
            self.port = port
            self.host = host
            self.path = path
            self.upstream = upstream
            self.isSecure = isSecure
        }

        enum CodingKeys: String, CodingKey {
            case port = "Port"
            case host = "Host"
            case path = "Path"
            case upstream = "Protocol"
            case isSecure = "Secure"
        }
    }

    /// The lowest HTTP status that is an error of the server.
    public static let serverError = 500

    public var networkID: String
    /// The port of each route, by route ID. A task keeps its ports when an update gives the service's next version other ports.
    public var ports: [String: UInt16]
    /// The requests that a task without a health check must answer before it counts as started; nil if open ports are enough.
    public var checks: [Check]?
    /// True if an error of the server passes these checks: the former version answers with one too, or the update
    /// has a limit of errors.
    public var acceptsErrors: Bool?
    /// True if the task fails when it keeps answering with status 500. Only an update has a working version to return to.
    public var failsAtErrors: Bool?
    /// The start of the update that wants to know how this task of the former version answers `checks` now.
    public var askedAt: Timestamp?

    public init(networkID: String, ports: [String: UInt16]) {
        self.networkID = networkID
        self.ports = ports
    }

    enum CodingKeys: String, CodingKey {
        case networkID = "NetworkID"
        case ports = "Ports"
        case checks = "Checks"
        case acceptsErrors = "AcceptsErrors"
        case failsAtErrors = "FailsAtErrors"
        case askedAt = "AskedAt"
    }
}

extension TaskStatus {
    /// The number of a port of `TaskRouting`; nil if it is left to an image that does not expose exactly one.
    public func resolve(port: UInt16) -> UInt16? {
        guard port == TaskRouting.exposedPort else { return port }
        return containerStatus?.exposedPorts?.count == 1 ? containerStatus?.exposedPorts?.first : nil
    }
}

extension ClusterTask {
    /// Whether it has answered the last check of its routes with an error of the server.
    public var answersWithError: Bool { status.containerStatus?.answer ?? 0 >= TaskRouting.serverError }
}
