/// The body of `POST /networks/create`. The manager makes an overlay network of it, and the engine a network of one node.
public struct NetworkRequest: Codable, Sendable, Equatable {
    public var name: String
    /// Has no effect, because names are always unique.
    public var checkDuplicate: Bool?
    public var driver: String?
    public var scope: String?
    public var isInternal: Bool?
    public var attachable: Bool?
    public var ingress: Bool?
    public var enableIPv4: Bool?
    public var enableIPv6: Bool?
    public var configOnly: Bool?
    public var ipam: IPAMConfiguration?
    public var options: [String: String]?
    public var labels: [String: String]?

    /// A request for a network with the scope that belongs to its driver.
    public init(name: String, driver: String = "overlay") {
        self.name = name
        self.driver = driver
        scope = driver == "overlay" ? "swarm" : "local"
        checkDuplicate = true
        ipam = IPAMConfiguration()
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case checkDuplicate = "CheckDuplicate"
        case driver = "Driver"
        case scope = "Scope"
        case isInternal = "Internal"
        case attachable = "Attachable"
        case ingress = "Ingress"
        case enableIPv4 = "EnableIPv4"
        case enableIPv6 = "EnableIPv6"
        case configOnly = "ConfigOnly"
        case ipam = "IPAM"
        case options = "Options"
        case labels = "Labels"
    }
}
