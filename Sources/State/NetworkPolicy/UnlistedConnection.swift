package import Model
package import Platform

/// Connections between two peers that no rule allows. They were denied, or only recorded.
package struct UnlistedConnection: Codable, Sendable, Hashable {
    /// Where a node gives the leader its list.
    package static let nodePath = "/network/unlisted"
    /// Stands for a service that the caller may not read.
    package static let hidden = "(hidden)"

    /// Both peers are written as in rules.
    package var client: String
    package var server: String
    /// Nil for a protocol without ports.
    package var port: PolicyPorts?
    package var isDenied: Bool
    package var count: UInt64
    package var lastSeen: Timestamp

    package init(
        from client: PolicyPeer, to server: PolicyPeer, port: PolicyPorts?, isDenied: Bool, count: UInt64,
        at time: Timestamp
    ) {
        (self.client, self.server, self.port) = ("\(client)", "\(server)", port)
        (self.isDenied, self.count, lastSeen) = (isDenied, count, time)
    }

    enum CodingKeys: String, CodingKey {
        case client = "From"
        case server = "To"
        case port = "Port"
        case isDenied = "Denied"
        case count = "Count"
        case lastSeen = "LastSeen"
    }
}

/// The answer of `GET /cluster/network/unlisted`.
package struct UnlistedReport: Codable, Sendable {
    /// The newest first.
    package var connections: [UnlistedConnection] = []
    /// The number of nodes whose connections are missing.
    package var missingNodes = 0
    /// For a stack: the labels that would allow the recorded connections, by the names of its services.
    package var suggestion: [String: [String: String]]?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case connections = "Connections"
        case missingNodes = "MissingNodes"
        case suggestion = "Suggestion"
    }
}
