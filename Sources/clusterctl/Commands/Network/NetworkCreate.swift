import APIClient
import HTTP
import Model

/// Creates an overlay network, or one of this node alone.
enum NetworkCreate: Command {
    static let syntax = Syntax(
        path: ["network", "create"], summary: "Create a network",
        positionals: [.init("NAME", "Network name")],
        options: [
            .value(
                "driver", short: "d", "DRIVER",
                "overlay connects containers on all nodes, bridge those on one (default overlay)"),
            .repeated(
                "subnet", "CIDR",
                "Subnet, such as 10.5.0.0/24 (default: one from the address pool of the cluster), and one for IPv6, such as fd00:5::/64"
            ),
            .repeated("gateway", "IP", "Gateway address in the subnet"),
            .value("ip-range", "CIDR", "Part of the subnet from which containers get addresses"),
            .flag("ipv6", "Give containers IPv6 addresses as well"),
            .flag("attachable", "Allow containers that do not belong to a service"),
            .flag("internal", "Do not connect containers to other networks or the internet"),
            .flag("ingress", "Carry published ports between nodes, replacing the ingress network"),
            .repeated("label", "KEY=VALUE", "Label"),
            .repeated("opt", short: "o", "KEY=VALUE", "Driver option"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let request = try request(arguments)
        let made = try await session.engine.fetch(
            CreatedNetwork.self, ["networks", "create"], method: .post, json: request)
        if let warning = made.warning, !warning.isEmpty { session.console.warn(warning) }
        session.console.line(made.id)
    }

    static func request(_ arguments: Arguments) throws(UsageError) -> NetworkRequest {
        var request = NetworkRequest(name: arguments.positionals[0], driver: arguments.value("driver") ?? "overlay")
        request.attachable = arguments.flag("attachable")
        request.ingress = arguments.flag("ingress") ? true : nil
        request.isInternal = arguments.flag("internal")
        request.enableIPv6 = arguments.flag("ipv6")
        request.labels = try arguments.pairs("label") ?? [:]
        request.options = try arguments.pairs("opt") ?? [:]
        var pools = arguments.values("subnet").map { IPAMConfiguration.Pool(subnet: $0) }
        for gateway in arguments.values("gateway") {
            let index = try subnet(of: gateway, among: pools, arguments)
            pools[index].gateway = gateway
        }
        if let range = arguments.value("ip-range") {
            let index = try subnet(of: range, among: pools, arguments)
            pools[index].ipRange = range
        }
        if !pools.isEmpty { request.ipam = IPAMConfiguration(config: pools) }
        return request
    }

    /// Which one is of the same kind as an address: IPv4 or IPv6.
    private static func subnet(
        of address: String, among pools: [IPAMConfiguration.Pool], _ arguments: Arguments
    ) throws(UsageError) -> Int {
        func isIPv6(_ text: String?) -> Bool { text?.utf8.contains(UInt8(ascii: ":")) ?? false }
        guard let index = pools.firstIndex(where: { isIPv6($0.subnet) == isIPv6(address) }) else {
            throw arguments.usage("--gateway and --ip-range need --subnet")
        }
        return index
    }
}

/// The answer to `POST /networks/create`.
struct CreatedNetwork: Decodable, Sendable {
    var id: String
    var warning: String?

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case warning = "Warning"
    }
}
