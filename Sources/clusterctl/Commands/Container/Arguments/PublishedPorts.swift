import APIClient
import Platform

/// The ports of a container as `--publish` and `--expose` name them.
struct PublishedPorts {
    /// By `80/tcp`, as the Engine API's `ExposedPorts`.
    private(set) var exposed: [String: JSONValue] = [:]
    /// By the same, as its `PortBindings`.
    private(set) var bindings: [String: [JSONValue]] = [:]

    /// `80`, `80/udp` or `8000-8010`.
    mutating func expose(_ text: String) throws(UsageError) {
        let (ports, transport) = try Self.transport(text)
        for port in try Self.range(ports, in: text) { exposed["\(port)/\(transport)"] = .object([:]) }
    }

    /// `[IP:][HOST:]CONTAINER[/PROTOCOL]`; an IPv6 address stands in brackets.
    mutating func publish(_ text: String) throws(UsageError) {
        let (whole, transport) = try Self.transport(text)
        var rest = whole[...]
        var address = ""
        if rest.hasPrefix("[") {
            guard let end = rest.firstIndex(byte: "]"), rest[rest.utf8.index(after: end)...].hasPrefix(":") else {
                throw Self.invalid(text, "an IPv6 address must stand in brackets before the ports")
            }
            address = String(rest[rest.utf8.index(after: rest.startIndex)..<end])
            rest = rest[rest.index(end, offsetBy: 2)...]
        }
        var parts = rest.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
        if parts.count == 3, address.isEmpty { address = parts.removeFirst() }
        guard parts.count <= 2, let inside = parts.last else { throw Self.invalid(text, "use [IP:][HOST:]CONTAINER") }
        let targets = try Self.range(inside, in: text)
        let outside = parts.count == 2 && !parts[0].isEmpty ? try Self.range(parts[0], in: text) : nil
        if let outside, outside.count != targets.count, targets.count != 1 {
            throw Self.invalid(text, "both ranges must have the same length")
        }
        for (index, target) in targets.enumerated() {
            let key = "\(target)/\(transport)"
            exposed[key] = .object([:])
            // A range for one port: any that is free.
            let port = outside.map { $0.count == targets.count ? "\($0[index])" : parts[0] } ?? ""
            bindings[key, default: []].append(.object(["HostIp": .string(address), "HostPort": .string(port)]))
        }
    }

    private static func transport(_ text: String) throws(UsageError) -> (String, String) {
        let (ports, transport) = text.split(at: "/")
        guard ["tcp", "udp", "sctp"].contains(transport ?? "tcp") else {
            throw invalid(text, "the protocol must be tcp, udp or sctp, not '\(transport ?? "")'")
        }
        return (ports, transport ?? "tcp")
    }

    private static func range(_ text: String, in whole: String) throws(UsageError) -> [Int] {
        let ends = text.split(byte: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard (1...2).contains(ends.count), let first = ends[0], let last = ends[ends.count - 1],
            (1...65_535).contains(first), (first...65_535).contains(last)
        else { throw invalid(whole, "a port must be a number from 1 to 65535, or a range of these, not '\(text)'") }
        return Array(first...last)
    }

    private static func invalid(_ text: String, _ why: String) -> UsageError {
        UsageError("published port '\(text)': \(why)")
    }
}
