/// What a container finds when it connects to a host (`POST /containers/{id}/trial`).
public struct ConnectionTrial: Codable, Sendable, Equatable {
    /// The end of a TCP handshake.
    public enum Outcome: String, Codable, Sendable {
        case connected, refused, unreachable
        case timedOut = "timed-out"
    }

    /// The IPv4 addresses of the host; nil if its name is unknown. The first one is tried.
    public var addresses: [String]?
    /// Why no name server has answered.
    public var nameError: String?
    /// Nil without a port.
    public var outcome: Outcome?
    /// The size of the largest echo that was answered, in bytes; 0 if none was.
    public var largestEcho = 0
    /// The size of the largest packet that the container sends to that address.
    public var mtu = 0
    /// The container's own subnet that contains the address; nil if its default route leads there.
    public var subnet: String?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case addresses = "Addresses"
        case nameError = "NameError"
        case outcome = "Outcome"
        case largestEcho = "LargestEcho"
        case mtu = "MTU"
        case subnet = "Subnet"
    }
}
