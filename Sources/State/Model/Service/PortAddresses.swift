public import Platform

/// The addresses of the nodes on which a service publishes single ports, as its labels name them. Other ports are open on all addresses.
///
/// Docker's type of a published port has no address, and its clients drop fields that they do not know.
public struct PortAddresses: Sendable, Equatable {
    /// Stands for the ports of `Label.localPorts`.
    public static let loopback = IPv4Prefix(address: .loopback, length: 32)
    private static let entryLimit = 256

    private struct Port: Hashable {
        let number: UInt32
        let transport: TransportProtocol
    }

    private var ranges: [Port: Set<IPv4Prefix>] = [:]
    /// Why a label cannot be read. The managers refuse such a service.
    public private(set) var mistake: String?

    public init(of spec: ServiceSpec) {
        if let text = spec.labels?[Label.localPorts.name], !read(text, on: Self.loopback) {
            mistake =
                "the label \(Label.localPorts) must name published ports, such as 5432,9000/udp, not '\(text.prefix(60))'"
        }
        if let text = spec.labels?[Label.portAddresses.name], !read(text, on: nil) {
            mistake =
                "the label \(Label.portAddresses) must name IPv4 addresses or ranges with published ports, such as "
                + "10.0.0.5:5432,100.64.0.0/10:9000/udp, not '\(text.prefix(60))'"
        }
    }

    /// Why the label does not fit the service's ports. A port that was meant would be open on all addresses.
    public func mismatch(with ports: [PortConfig]) -> String? {
        let published = Set(ports.map { Port(number: $0.publishedPort ?? 0, transport: $0.transport ?? .tcp) })
        let others = ranges.filter { !published.contains($0.key) && $0.value != [Self.loopback] }.keys
        guard !ports.isEmpty, let port = others.map({ "\($0.number)/\($0.transport.rawValue)" }).min() else {
            return nil
        }
        return
            "the label \(Label.portAddresses) names the port \(port), which the service does not publish. Name the published port, not "
            + "that of the container"
    }

    /// Whether all ports are open on all addresses.
    public var isEmpty: Bool { ranges.isEmpty }

    /// The ranges on which the port is open, sorted; nil for all addresses.
    public subscript(port: PortConfig) -> [IPv4Prefix]? {
        port.publishedPort.flatMap { ranges[Port(number: $0, transport: port.transport ?? .tcp)] }?.sorted()
    }

    /// Whether the port is open on 127.0.0.1 alone.
    public func isLocal(_ port: PortConfig) -> Bool { self[port] == [Self.loopback] }

    /// Adds a port on one address to the labels of a service.
    public static func add(_ port: PortConfig, on address: IPv4Address, to labels: inout [String: String]?) {
        let name = address == .loopback ? Label.localPorts.name : Label.portAddresses.name
        let entry =
            (address == .loopback ? "" : "\(address):")
            + "\(port.publishedPort ?? 0)/\((port.transport ?? .tcp).rawValue)"
        labels = (labels ?? [:]).merging([name: entry]) { "\($0),\($1)" }
    }

    /// - Parameter given: the range of all entries; nil if each begins with its own.
    /// - Returns: whether the text is a valid list.
    private mutating func read(_ text: String, on given: IPv4Prefix?) -> Bool {
        let entries = text.split(byte: ",").map { String($0).trimmed }
        guard !entries.isEmpty, entries.count <= Self.entryLimit else { return false }
        for entry in entries {
            let (host, rest) = entry.cut(byte: ":")
            let range = given ?? IPv4Prefix(host) ?? IPv4Address(host).map { IPv4Prefix(address: $0, length: 32) }
            let (number, transport) = (given == nil ? String(rest ?? "") : entry).cut(byte: "/")
            guard let range, let port = UInt16(number), port > 0,
                let known = TransportProtocol(rawValue: transport.map { String($0) } ?? "tcp")
            else { return false }
            ranges[Port(number: UInt32(port), transport: known), default: []].insert(range.network)
        }
        return true
    }
}
