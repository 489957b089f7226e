public import Platform

/// One entry of `martlet.allow.from` or `martlet.allow.to`: `web`, `web:5432`, `[fd00::/8]:8000-8100/udp`.
public struct PolicyRule: Hashable, Sendable, CodedAsText {
    public static var textName: String { "a rule of a network policy" }

    public var peer: PolicyPeer
    /// The server's ports; nil for all ports and protocols.
    public var ports: PolicyPorts?

    public init(_ peer: PolicyPeer, ports: PolicyPorts? = nil) { (self.peer, self.ports) = (peer, ports) }

    public init?(_ text: some StringProtocol) {
        let text = String(text)
        var (name, ports) = text.cut(byte: ":")
        if AddressRange(text) != nil {
            (name, ports) = (text[...], nil)
        } else if let (inside, rest) = text.after(bytes: "[")?.cut(byte: "]") {
            guard let rest, rest.isEmpty || rest.hasPrefix(bytes: ":"), AddressRange(inside) != nil else { return nil }
            (name, ports) = (inside, rest.after(bytes: ":"))
        }
        guard let peer = PolicyPeer(name) else { return nil }
        self.init(peer, ports: ports.flatMap { PolicyPorts($0) })
        if ports != nil, self.ports == nil { return nil }
    }

    public var description: String {
        guard let ports else { return "\(peer)" }
        if case .addresses(let range) = peer, range.isIPv6 { return "[\(range)]:\(ports)" }
        return "\(peer):\(ports)"
    }
}

/// Consecutive ports of TCP or UDP: `5432`, `8000-8100`, `53/udp`.
public struct PolicyPorts: Hashable, Sendable, CodedAsText {
    public static var textName: String { "a range of ports" }

    public var transport: TransportProtocol
    public var numbers: ClosedRange<UInt16>

    public init(_ numbers: ClosedRange<UInt16>, _ transport: TransportProtocol) {
        (self.numbers, self.transport) = (numbers, transport)
    }

    public init?(_ text: some StringProtocol) {
        let (range, name) = String(text).cut(byte: "/")
        let (start, end) = range.cut(byte: "-")
        guard let transport = TransportProtocol(rawValue: String(name ?? "tcp")), transport != .sctp,
            let first = UInt16(start), let last = UInt16(end ?? start), first > 0, first <= last
        else { return nil }
        self.init(first...last, transport)
    }

    public var description: String {
        let range = numbers.count == 1 ? "\(numbers.lowerBound)" : "\(numbers.lowerBound)-\(numbers.upperBound)"
        return transport == .tcp ? range : "\(range)/\(transport.rawValue)"
    }
}
