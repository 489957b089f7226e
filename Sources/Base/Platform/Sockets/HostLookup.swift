internal import Glibc

/// Names of hosts, looked up as every program of this host does (getaddrinfo(3)).
public enum HostLookup {
    /// The addresses of `host`, which may be an address itself. Takes as long as the name servers do, on a thread of its own.
    public static func addresses(of host: String, port: UInt16) async throws -> [SocketAddress] {
        let plain = host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
        if let address = address(plain, port) { return [address] }
        return try await runOnThread(named: "lookup") { try resolve(plain, port) }
    }

    private static func address(_ text: String, _ port: UInt16) -> SocketAddress? {
        SocketAddress.parse(text.contains(byte: ":") ? "[\(text)]:\(port)" : "\(text):\(port)")
    }

    private static func resolve(_ host: String, _ port: UInt16) throws(SystemError) -> [SocketAddress] {
        var hints = addrinfo()
        hints.ai_protocol = Int32(IPPROTO_TCP)
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &list) == 0 else {
            throw SystemError(errno: EHOSTUNREACH, call: "getaddrinfo", subject: host)
        }
        defer { freeaddrinfo(list) }
        var found: [SocketAddress] = []
        var next = list
        while let entry = next?.pointee {
            var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
            let length = socklen_t(text.count)
            if getnameinfo(entry.ai_addr, entry.ai_addrlen, &text, length, nil, 0, NI_NUMERICHOST) == 0 {
                let name = String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
                if let address = address(name, port) { found.append(address) }
            }
            next = entry.ai_next
        }
        return found
    }
}
