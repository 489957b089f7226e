import Discovery
import Engine
import Platform

/// The services of a container that its user runs by itself, where labels or variables name them: `SERVICE_NAME`, `SERVICE_443_NAME`.
/// Each published port is one. The rules are those of Registrator. Pure.
struct ContainerServices {
    /// Beginning of these IDs.
    static let prefix = "container:"

    /// A service as `/v1/agent/service/register` takes it.
    struct Registration: Encodable, Equatable {
        struct Check: Encodable, Equatable {
            var http: String?
            var tcp: String?
            var interval: String
            var timeout: String?

            enum CodingKeys: String, CodingKey {
                case http = "HTTP"
                case tcp = "TCP"
                case interval = "Interval"
                case timeout = "Timeout"
            }
        }

        var id: String
        var name: String
        var tags: [String]
        /// Empty: the node's.
        var address: String
        var port: Int
        var meta: [String: String]
        var check: Check?

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case name = "Name"
            case tags = "Tags"
            case address = "Address"
            case port = "Port"
            case meta = "Meta"
            case check = "Check"
        }
    }

    private let name: String
    private let settings: ServiceSettings
    private let ports: [PublishedPort]

    /// - Parameters:
    ///   - name: the container's.
    ///   - environment: `NAME=value`, without the image's.
    init(name: String, environment: [String], labels: [String: String], ports: [PublishedPort]) {
        self.name = name
        settings = ServiceSettings(environment: environment, labels: [labels])
        // A port that is published at several addresses is one service.
        var seen: Set<String> = []
        self.ports = ports.filter { seen.insert("\($0.containerPort)/\($0.transport)").inserted }
    }

    var registrations: [Registration] {
        guard settings.hasNames else { return [] }
        let ports = ports.filter { settings.value("ignore", port: UInt32($0.containerPort)) == nil }
        return ports.compactMap { registration(of: $0, isOneOfSeveral: ports.count > 1) }
    }

    private func registration(of port: PublishedPort, isOneOfSeveral: Bool) -> Registration? {
        let number = UInt32(port.containerPort)
        guard let name = settings.name(port: number, isOneOfSeveral: isOneOfSeveral) else { return nil }
        let isTCP = port.transport == "tcp"
        return Registration(
            id: "\(Self.prefix)\(self.name):\(port.containerPort)" + (isTCP ? "" : ":\(port.transport)"), name: name,
            tags: settings.tags(port: number) + (isTCP ? [] : [port.transport]),
            address: port.hostAddress == .any ? "" : "\(port.hostAddress)", port: Int(port.hostPort),
            meta: settings.meta(port: number), check: check(of: port))
    }

    /// `SERVICE_CHECK_HTTP=/health`, `SERVICE_CHECK_TCP=true`, each every `SERVICE_CHECK_INTERVAL`.
    private func check(of port: PublishedPort) -> Registration.Check? {
        let number = UInt32(port.containerPort)
        let place = "\(port.hostAddress == .any ? .loopback : port.hostAddress):\(port.hostPort)"
        var check = Registration.Check(
            interval: settings.value("check_interval", port: number) ?? "10s",
            timeout: settings.value("check_timeout", port: number))
        if let path = settings.value("check_http", port: number) {
            check.http = "http://\(place)\(path.hasPrefix("/") ? "" : "/")\(path)"
        } else if settings.value("check_tcp", port: number) != nil {
            check.tcp = place
        } else {
            return nil
        }
        return check
    }
}
