import Overlay
import Platform

/// A port inside a container; in text `80/tcp`.
struct ContainerPort: Hashable, Comparable, Sendable, CustomStringConvertible {
    var number: UInt16
    var transport: BridgePort.Transport

    var description: String { "\(number)/\(transport.rawValue)" }

    static func < (left: ContainerPort, right: ContainerPort) -> Bool {
        (left.number, left.transport.rawValue) < (right.number, right.transport.rawValue)
    }

    /// Reads `80`, `80/udp`, `8000-8010/tcp`.
    static func list(_ text: String) throws(EngineError) -> [ContainerPort] {
        let parts = text.split(byte: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let transport = BridgePort.Transport(rawValue: parts.count == 2 ? parts[1].lowercased() : "tcp") else {
            throw EngineError(.invalid, "Invalid proto: \(parts[1].prefix(20)). It must be tcp, udp or sctp")
        }
        guard let range = PortRange.read(parts[0]) else {
            throw EngineError(.invalid, "Invalid containerPort: \(text.prefix(40))")
        }
        return range.map { ContainerPort(number: $0, transport: transport) }
    }
}

extension ContainerPort: Codable {
    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let port = try ContainerPort.list(text).first else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "not a port: \(text)")
        }
        self = port
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}

/// `80` or `8000-8010`.
enum PortRange {
    /// Nil if it is something else, or names port 0.
    static func read(_ text: some StringProtocol) -> ClosedRange<UInt16>? {
        let parts = text.split(byte: "-", maxSplits: 1, omittingEmptySubsequences: false)
        let numbers = parts.compactMap { part -> UInt16? in
            guard (1...5).contains(part.utf8.count), part.utf8.allSatisfy({ $0.isDigit }) else {
                return nil
            }
            return UInt16(part)
        }
        guard numbers.count == parts.count, let first = numbers.first, let last = numbers.last, first > 0,
            first <= last
        else { return nil }
        return first...last
    }
}

extension ContainerNetworkOptions {
    /// The ports that are to be published.
    ///
    /// - Parameter exposed: those of the image and the container's own.
    func portRequests(exposed: [ContainerPort], defaultAddress: IPv4Address) throws(EngineError) -> [BridgePortRequest]
    {
        var requests: [BridgePortRequest] = []
        var fixed: Set<BridgePortRequest> = []
        for (text, bindings) in portBindings.sorted(by: { $0.key < $1.key }) {
            for port in try ContainerPort.list(text) {
                for binding in bindings {
                    let request = try Self.request(port, binding, defaultAddress)
                    // The very same port twice is one. Without a certain port of the host, each gets another.
                    if request.hostPorts?.count == 1, !fixed.insert(request).inserted { continue }
                    requests.append(request)
                }
            }
        }
        guard publishesAllPorts else { return requests }
        let bound = Set(requests.map { ContainerPort(number: $0.containerPort, transport: $0.transport) })
        return requests
            + exposed.filter { !bound.contains($0) }.map {
                BridgePortRequest($0.transport, $0.number, on: defaultAddress)
            }
    }

    private static func request(
        _ port: ContainerPort, _ binding: HostConfiguration.PortBinding, _ defaultAddress: IPv4Address
    ) throws(EngineError) -> BridgePortRequest {
        var address = defaultAddress
        if let text = binding.hostIP, !text.isEmpty {
            guard let given = IPv4Address(text) else {
                if IPv6Address(text) != nil {
                    throw EngineError(
                        .unsupported, "publishing a port on an IPv6 address (\(text)) is not supported yet")
                }
                throw EngineError(.invalid, "invalid IP address '\(text.prefix(60))' for published port \(port)")
            }
            address = given
        }
        var range: ClosedRange<UInt16>?
        if let text = binding.hostPort, !text.isEmpty, text != "0" {
            guard let given = PortRange.read(text) else {
                throw EngineError(.invalid, "Invalid hostPort: \(text.prefix(40))")
            }
            range = given
        }
        return BridgePortRequest(port.transport, port.number, on: address, range)
    }
}
